//! A queue of Raft messages, limited by both count and size because the consumer may be slow.

use crate::store::local::memory_limit_bytes;
use raft::eraftpb::Message;
use std::iter;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// Maximum bytes in one queue. A larger message is accepted only into an empty queue.
const BYTES_MAX: usize = 64 << 20;
/// The size under a low memory limit. All messages for a peer that is catching up must fit.
const BYTES_MIN: usize = 16 << 20;

/// Creates a queue that holds at most `messages_max` messages.
pub fn message_queue(messages_max: usize) -> (MessageSender, MessageReceiver) {
    let (messages, receiver) = mpsc::channel(messages_max);
    let bytes_max = (memory_limit_bytes() / 16).clamp(BYTES_MIN, BYTES_MAX);
    let capacity = Arc::new(Semaphore::new(bytes_max));
    let sender = MessageSender {
        messages,
        capacity,
        bytes_max,
    };
    (sender, MessageReceiver(receiver))
}

/// A queued message and the permit for its bytes.
type QueuedMessage = (Message, OwnedSemaphorePermit);

/// The sending half of a message queue. Clones send to the same queue.
#[derive(Clone)]
pub struct MessageSender {
    messages: mpsc::Sender<QueuedMessage>,
    capacity: Arc<Semaphore>,
    bytes_max: usize,
}

impl MessageSender {
    /// Queues a message. Drops it and returns `false` if the queue is full.
    pub fn send(&self, message: Message) -> bool {
        let bytes = size_bytes(&message).min(self.bytes_max) as u32;
        let permit = self.capacity.clone().try_acquire_many_owned(bytes);
        permit.is_ok_and(|permit| self.messages.try_send((message, permit)).is_ok())
    }
}

/// The receiving half of a message queue. Messages arrive in order.
pub struct MessageReceiver(mpsc::Receiver<QueuedMessage>);

impl MessageReceiver {
    /// Waits for the next message. Returns `None` once all senders are dropped.
    pub async fn recv(&mut self) -> Option<Message> {
        self.0.recv().await.map(|(message, _)| message)
    }

    /// Returns the next message, if one is queued.
    pub fn try_recv(&mut self) -> Option<Message> {
        self.0.try_recv().ok().map(|(message, _)| message)
    }

    /// Returns queued messages until their total size reaches `bytes_max`.
    pub(in crate::store::raft) fn up_to(
        &mut self,
        bytes_max: usize,
    ) -> impl Iterator<Item = Message> {
        let mut bytes = 0;
        iter::from_fn(move || {
            if bytes >= bytes_max {
                return None;
            }
            let message = self.try_recv()?;
            bytes += size_bytes(&message);
            Some(message)
        })
    }
}

/// Returns the approximate memory size of a message.
fn size_bytes(message: &Message) -> usize {
    let entries = message.entries.iter().map(|entry| entry.data.len());
    size_of::<Message>() + entries.sum::<usize>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use raft::eraftpb::Entry;

    fn message(bytes: usize) -> Message {
        let entry = Entry {
            data: vec![0; bytes].into(),
            ..Entry::default()
        };
        let mut message = Message::default();
        message.set_entries(vec![entry].into());
        message
    }

    #[test]
    fn messages_over_the_byte_limit_are_dropped() {
        let (sender, mut receiver) = message_queue(8);
        assert!(
            sender.send(message(2 * BYTES_MAX)),
            "an empty queue accepts an oversized message"
        );
        assert!(!sender.send(message(0)));
        assert!(receiver.try_recv().is_some());
        assert!(sender.send(message(BYTES_MAX / 2)));
        assert!(!sender.send(message(BYTES_MAX / 2)));
        assert!(sender.send(message(0)));
    }

    #[test]
    fn up_to_stops_at_the_byte_limit() {
        let (sender, mut receiver) = message_queue(8);
        for _ in 0..5 {
            assert!(sender.send(message(1 << 20)));
        }
        assert_eq!(receiver.up_to(3 << 19).count(), 2);
        assert_eq!(receiver.up_to(usize::MAX).count(), 3);
    }
}
