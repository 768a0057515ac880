//! Converts the messages of a stream to the HTTP chunks of its response.
//!
//! etcd sends each message as one line in one chunk, and clients such as etcd3gw parse each chunk.
//! A large watch response reaches the gateway [split](SplitMessages) into parts, so those are
//! joined into one chunk again. If the server has too little memory for that, the line is sent in
//! several chunks, which only a client that reads whole lines can parse.

use super::json;
use crate::memory::{Memory, Reservation};
use crate::net::transport::framing::SplitMessages;
use bytes::{Buf, Bytes};
use futures_util::{Stream, TryStreamExt, stream};
use prost_reflect::MessageDescriptor;
use std::sync::Arc;
use tonic::Status;

/// The JSON of events is about this many times their encoded size if their keys and values are very
/// short. Longer ones grow less.
const GROWTH_MAX: usize = 6;

/// Returns the chunks for `messages`. They end after the first error.
pub(super) fn of(
    kind: &'static MessageDescriptor,
    messages: impl Stream<Item = Result<Bytes, Status>> + Send + 'static,
    memory: Arc<Memory>,
) -> impl Stream<Item = Result<Bytes, Status>> + Send + 'static {
    let parts = Box::pin(messages.and_then(move |message| Part::of(kind, message)));
    stream::try_unfold((parts, memory), |(mut parts, memory)| async move {
        let Some(Part { text, rest_bytes }) = parts.try_next().await? else {
            return Ok(None);
        };
        let chunk = match rest_bytes {
            Some(bytes) => Box::pin(join(text, bytes, &mut parts, &memory)).await?,
            None => text.into(),
        };
        Ok(Some((chunk, (parts, memory))))
    })
}

/// The line of a message, or a part of that line.
struct Part {
    text: Vec<u8>,
    /// The encoded size of the other parts, if this is the first of several.
    rest_bytes: Option<usize>,
}

/// The text to replace at one end of a part's JSON.
struct Replacement {
    old: &'static str,
    new: &'static str,
}

impl Part {
    /// Translates a message, or a part of one, to its piece of the line.
    ///
    /// Each part translates to a complete JSON object, so its brackets are adjusted until the
    /// pieces add up to one object:
    ///
    /// | Part | JSON | Piece of the line |
    /// |---|---|---|
    /// | Head | `{"header":H}` | `{"result":{"header":H,"events":[` |
    /// | Events | `{"events":[A,B]}` | `A,B,` |
    /// | Last events | `{"events":[C]}` | `C]}}` and a newline |
    async fn of(kind: &'static MessageDescriptor, mut message: Bytes) -> Result<Self, Status> {
        const RESULT: &str = r#"{"result":"#;
        const EVENTS: &str = r#"{"events":["#;
        let mark = message.first().copied();
        let replace = |old, new| Replacement { old, new };
        let (mark_bytes, start, end) = match mark {
            Some(SplitMessages::HEAD) => (1, replace("", RESULT), replace("}", r#","events":["#)),
            Some(SplitMessages::EVENTS) => (1, replace(EVENTS, ""), replace("]}", ",")),
            Some(SplitMessages::LAST_EVENTS) => (1, replace(EVENTS, ""), replace("", "}\n")),
            // A whole message has no mark.
            _ => (0, replace("", RESULT), replace("", "}\n")),
        };

        message.advance(mark_bytes);
        let rest_bytes = (mark == Some(SplitMessages::HEAD)).then(|| message.get_u64() as usize);

        let text = json::translated(kind, message).await?;
        let middle = &text[start.old.len()..text.len() - end.old.len()];
        let text = [start.new.as_bytes(), middle, end.new.as_bytes()].concat();
        Ok(Self { text, rest_bytes })
    }
}

/// A joined line, which counts against the memory for reads until it has been sent.
struct Joined {
    text: Vec<u8>,
    _memory: Reservation,
}

impl AsRef<[u8]> for Joined {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

/// Waits for memory, and appends the rest of a line to `text`, or as much of it as fits. The parts
/// that do not fit stay in `parts`, and become chunks of their own.
async fn join(
    mut text: Vec<u8>,
    rest_bytes: usize,
    parts: &mut (impl Stream<Item = Result<Part, Status>> + Unpin),
    memory: &Arc<Memory>,
) -> Result<Bytes, Status> {
    let mut reserved = Reservation::new(memory, None);
    let text_bytes_max = rest_bytes.saturating_mul(GROWTH_MAX);
    // The size of the JSON is not known yet. Events of 3 MiB take at least 4 MiB, because of
    // Base64, and up to about 18 MiB. Wait for the larger amount, unless even the smaller one
    // cannot fit.
    let is_reserved = rest_bytes + rest_bytes / 3 <= memory.pool_bytes()
        && reserved.wait_for(text_bytes_max).await.is_ok();

    // Allocate the buffer once, because growing it would copy the text. Capacity that is never
    // written to takes no physical memory.
    let capacity = text_bytes_max.min(2 * memory.pool_bytes());
    let mut fits = is_reserved && text.try_reserve_exact(capacity).is_ok();

    while !text.ends_with(b"\n") {
        if !fits {
            tracing::warn!(
                bytes = rest_bytes,
                "sending a watch response in several HTTP chunks, because it does not fit in \
                 memory; a client that parses each chunk loses its watch. Raise --max-memory, or \
                 change fewer keys at once"
            );
            break;
        }

        let Some(part) = parts.try_next().await? else {
            break;
        };
        fits = reserved.add(part.text.len()).is_ok();
        text.extend_from_slice(&part.text);
    }

    reserved.trim();
    Ok(Bytes::from_owner(Joined {
        text,
        _memory: reserved,
    }))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::gateway::routes;
    use crate::memory::Share;
    use crate::pb::etcdserverpb::WatchResponse;
    use crate::pb::mvccpb::{Event, KeyValue};
    use futures_util::{FutureExt, StreamExt};
    use prost::Message;

    const EVENTS: usize = 100;

    /// Returns the parts of a message of 300 kB.
    fn parts() -> Vec<Result<Bytes, Status>> {
        let (mut head, mut one) = (WatchResponse::default(), WatchResponse::default());
        head.header.get_or_insert_default();
        one.events.push(Event {
            kv: Some(KeyValue {
                key: vec![7; 3000].into(),
                ..KeyValue::default()
            }),
            ..Event::default()
        });
        let size = ((EVENTS * one.encoded_len()) as u64).to_be_bytes();
        let marked = |mark, size: &[u8], message: &WatchResponse| {
            Ok([&[mark][..], size, &message.encode_to_vec()]
                .concat()
                .into())
        };
        let mut parts = vec![marked(SplitMessages::HEAD, &size, &head)];
        parts.resize(EVENTS, marked(SplitMessages::EVENTS, &[], &one));
        parts.push(marked(SplitMessages::LAST_EVENTS, &[], &one));
        parts
    }

    async fn chunks(
        parts: Vec<Result<Bytes, Status>>,
        memory: &Arc<Memory>,
    ) -> Vec<Result<Bytes, Status>> {
        let kind = &routes::method("/v3/watch").unwrap().response;
        of(kind, stream::iter(parts), memory.clone())
            .collect()
            .await
    }

    #[tokio::test]
    async fn message_is_one_chunk_if_it_fits_and_the_same_line_otherwise() {
        for (pool_bytes, fits) in [(500_000, true), (300_000, false)] {
            let chunks = chunks(parts(), &Memory::new(pool_bytes)).await;
            assert_eq!(chunks.len() == 1, fits);
            let line = Vec::from_iter(chunks.into_iter().flat_map(Result::unwrap));
            let line: serde_json::Value = serde_json::from_slice(&line).unwrap();
            assert_eq!(line["result"]["events"].as_array().unwrap().len(), EVENTS);
        }
    }

    #[tokio::test]
    async fn message_waits_until_that_of_another_client_has_been_sent() {
        let memory = Memory::new(500_000);
        let first = chunks(parts(), &memory).await;
        let mut second = Box::pin(chunks(parts(), &memory));
        assert!((&mut second).now_or_never().is_none());
        drop(first);
        assert_eq!(second.await.len(), 1);
        assert_eq!(memory.used_bytes(Share::Reads), 0);
    }

    #[tokio::test]
    async fn error_replaces_an_unfinished_message() {
        let mut parts = parts();
        parts[EVENTS / 2] = Err(Status::unavailable(""));
        let chunks = chunks(parts, &Memory::unlimited()).await;
        assert!(matches!(chunks[..], [Err(_)]));
    }
}
