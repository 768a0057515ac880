//! The side that leads: does what others hand over.

use super::framing::{Inbox, Outflow};
use super::{BEAT, PATH, PROTOCOL, TOKEN, wire};
use crate::api::server::Stopping;
use crate::mvcc::{ANSWER_BYTES_MAX, Instance, Places, Queued, Report, Taken};
use crate::pb::kvtool::peer::v1::{self, Answer, Answers, answer, request};
use axum::Router;
use axum::extract::Request;
use axum::http::header::{CONNECTION, UPGRADE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures_util::future::{BoxFuture, ready};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, Stream, StreamExt};
use hyper_util::rt::TokioIo;
use parking_lot::RwLock;
use prost::Message;
use std::collections::{HashMap, VecDeque};
use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, split};
use tokio::sync::{broadcast, watch};
use tokio::time::{MissedTickBehavior, interval};
use tonic::codegen::StdError;

/// Requests of one connection under way; more are read when there are fewer.
const RUNNING_REQUESTS: usize = 5000;
/// After so many bytes of answers further ones go into a message of their own.
const ANSWERS_BYTES: usize = 64 << 10;

/// The instances that do what is handed over, which may be opened later than their port.
#[derive(Clone, Default)]
pub struct Taking {
    /// By their openings, which are the tokens of their records.
    instances: Arc<RwLock<HashMap<u128, Instance>>>,
    own: Arc<OnceLock<Instance>>,
    /// Has a receiver for each connection.
    connections: watch::Sender<()>,
}

impl Taking {
    /// For other instances, whose connections are waited for with these.
    pub fn apart(&self) -> Self {
        Self {
            connections: self.connections.clone(),
            ..Self::default()
        }
    }

    /// From now on it is this one too.
    pub fn begin(&self, instance: &Instance) {
        let opening = instance.opening();
        self.instances.write().insert(opening, instance.clone());
    }

    /// From now on it is this one too, which is the server's own.
    pub fn begin_own(&self, instance: &Instance) {
        // A server has one.
        let _ = self.own.set(instance.clone());
        self.begin(instance);
    }

    /// The server's own instance, once it is open.
    pub fn own(&self) -> Option<&Instance> {
        self.own.get()
    }

    /// From now on it is this one no more.
    pub fn end(&self, instance: &Instance) {
        self.instances.write().remove(&instance.opening());
    }

    /// The one whose record has this token.
    fn instance(&self, token: u128) -> Option<Instance> {
        self.instances.read().get(&token).cloned()
    }

    /// Completes when nobody hands anything over.
    pub async fn drained(&self) {
        self.connections.closed().await;
    }
}

/// Takes what the other servers of an instance hand over.
pub fn routes(taking: &Taking, stopping: &Stopping) -> Router {
    let (taking, stopping) = (taking.clone(), stopping.clone());
    let take = move |request| ready(taking.take(request, &stopping));
    Router::new().route(PATH, get(take))
}

impl Taking {
    /// Goes on with what this module speaks, if whoever asks may.
    fn take(&self, mut request: Request, stopping: &Stopping) -> Response {
        let Some(instance) = self.asked(request.headers()) else {
            let why = "this is not the server that leads, or not the one that was called\n";
            return (StatusCode::PRECONDITION_FAILED, why).into_response();
        };
        let serving = Serving {
            stopping: stopping.clone(),
            is_closing: false,
            relayed: instance.relayed(),
            is_summary_enough: false,
            instance,
            _connection: self.connections.subscribe(),
        };
        let upgraded = hyper::upgrade::on(&mut request);
        tokio::spawn(async move {
            let served = async {
                let stream = TokioIo::new(upgraded.await?);
                Ok::<_, StdError>(serving.run(stream).await?)
            };
            if let Err(error) = served.await {
                tracing::debug!(error, "another server is gone");
            }
        });
        let go_on = [(CONNECTION, "upgrade"), (UPGRADE, PROTOCOL)];
        (StatusCode::SWITCHING_PROTOCOLS, go_on).into_response()
    }

    /// The instance that a request is for, if this server leads it.
    fn asked(&self, headers: &HeaderMap) -> Option<Instance> {
        let token = headers.get(TOKEN)?.to_str().ok()?;
        let token = u128::from_str_radix(token, 16).ok()?;
        let instance = self.instance(token)?;
        instance.admits(token).then_some(instance)
    }
}

/// Requests of one connection under way.
#[derive(Default)]
struct Running {
    /// Those that wait for the sequencer: mostly the first of them is answered first, so it alone is asked.
    queued: VecDeque<(u64, Queued)>,
    /// Those that wait for something else first.
    later: FuturesUnordered<BoxFuture<'static, Option<Answer>>>,
    /// In the sequencer's queue, for all of them.
    places: Places,
}

impl Running {
    fn begin(&mut self, instance: &Instance, request: v1::Request) {
        let number = request.number;
        let taken = match wire::requested(request) {
            Some(call) => instance.take(call, &self.places),
            None => Taken::Later(ready(None).boxed()),
        };
        match taken {
            Taken::Queued(queued) => self.queued.push_back((number, queued)),
            Taken::Later(later) => {
                let answered = later.map(move |answer| wire::answer(number, answer));
                self.later.push(answered.boxed());
            }
        }
    }

    /// Takes out whatever has overtaken the first one, which may take long.
    fn look_behind(&mut self) {
        let Self { queued, later, .. } = self;
        queued.retain_mut(|(number, queued)| match queued.now_or_never() {
            Some(answer) => {
                later.push(ready(wire::answer(*number, answer)).boxed());
                false
            }
            None => true,
        });
    }

    fn len(&self) -> usize {
        self.queued.len() + self.later.len()
    }
}

impl Stream for Running {
    /// `None` where there is no answer to send.
    type Item = Option<Answer>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some((number, queued)) = self.queued.front_mut()
            && let Poll::Ready(answer) = queued.poll_unpin(context)
        {
            let answer = wire::answer(*number, answer);
            self.queued.pop_front();
            return Poll::Ready(Some(answer));
        }
        match self.later.poll_next_unpin(context) {
            Poll::Ready(None) if !self.queued.is_empty() => Poll::Pending,
            polled => polled,
        }
    }
}

/// One connection.
struct Serving {
    instance: Instance,
    stopping: Stopping,
    /// The other side was told that nothing new is taken.
    is_closing: bool,
    /// What this server commits, for the other.
    relayed: Option<broadcast::Receiver<Arc<Report>>>,
    /// Nobody reads or watches there.
    is_summary_enough: bool,
    _connection: watch::Receiver<()>,
}

impl Serving {
    /// Until the other side has ended its requests and all of them are answered.
    async fn run(mut self, stream: impl AsyncRead + AsyncWrite) -> io::Result<()> {
        let (incoming, outgoing) = split(stream);
        let (mut inbox, mut outflow) = (Inbox::new(incoming), Outflow::new(outgoing));
        let mut beats = interval(BEAT);
        beats.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut running = Running::default();
        let mut is_open = true;
        while is_open || running.len() > 0 {
            let (mut ready, mut batches, mut is_due) = (None, Vec::new(), false);
            // Where nobody reads, word of a batch can wait for the answers that are due.
            let is_awaited = !self.is_summary_enough || running.len() == 0;
            tokio::select! {
                read = inbox.read(), if is_open && running.len() < RUNNING_REQUESTS => {
                    is_open = read?;
                    while let Some(request) = inbox.next::<v1::Request>()? {
                        match request.request {
                            Some(request::Request::Summaries(enough)) => self.is_summary_enough = enough,
                            _ => running.begin(&self.instance, request),
                        }
                    }
                    continue;
                }
                Some(answer) = running.next() => ready = Some(answer),
                Some(batch) = next(&mut self.relayed), if is_awaited => batches.push(batch),
                () = self.stopping.wait(), if !self.is_closing => {}
                _ = beats.tick() => {
                    is_due = true;
                    running.look_behind();
                }
            }
            let rest = std::iter::from_fn(|| running.next().now_or_never().flatten());
            let answers = fill(&mut ready.into_iter().chain(rest).flatten());
            self.say(answers, batches, is_due, &mut outflow.bytes)?;
            outflow.send().await?;
        }
        outflow.end().await
    }

    /// Adds answers, batches from these on, and word when this server takes no more.
    fn say(
        &mut self,
        answers: Vec<Answer>,
        mut batches: Vec<Arc<Report>>,
        is_due: bool,
        bytes: &mut Vec<u8>,
    ) -> io::Result<()> {
        let is_refusal =
            |answer: &Answer| matches!(answer.answer, Some(answer::Answer::Refusal(_)));
        // A tenant's instance closes before the server does, and is in memory as long as this connection.
        let is_closing = self.stopping.is_stopping()
            || self.instance.is_closed()
            || answers.iter().any(is_refusal);
        let is_news = is_due || is_closing && !self.is_closing;
        self.is_closing |= is_closing;
        while let Some(Some(batch)) = next(&mut self.relayed).now_or_never() {
            batches.push(batch);
        }
        if answers.is_empty() && batches.is_empty() && !is_news {
            return Ok(());
        }
        let encoded = |batch: &Arc<Report>| batch.encoded(self.is_summary_enough);
        // Read after all else was made, so it is as new.
        let answers = Answers {
            answers,
            state: self.instance.state().encode(),
            closing: self.is_closing,
            batches: batches.iter().map(encoded).collect(),
        };
        Ok(answers.encode_length_delimited(bytes)?)
    }
}

/// The first of these answers, as many as one message takes. One that no client may be sent becomes an error.
fn fill(answers: &mut impl Iterator<Item = Answer>) -> Vec<Answer> {
    let mut taken = Vec::new();
    let mut bytes = 0;
    while bytes < ANSWERS_BYTES
        && let Some(answer) = answers.next()
    {
        let answer_bytes = answer.encoded_len();
        bytes += answer_bytes;
        taken.push(match answer_bytes > ANSWER_BYTES_MAX {
            true => wire::too_large(answer.number, answer_bytes),
            false => answer,
        });
    }
    taken
}

/// The next batch that is relayed; the other side notices if one before it was missed.
async fn next(relayed: &mut Option<broadcast::Receiver<Arc<Report>>>) -> Option<Arc<Report>> {
    loop {
        match relayed.as_mut()?.recv().await {
            Ok(batch) => return Some(batch),
            Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => return None,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::Options;
    use crate::mvcc::cluster::forward::{Call, Request, Response};
    use crate::mvcc::keyspace::Layout;
    use crate::pb::etcdserverpb::{DeleteRangeResponse, PutRequest};
    use crate::pb::mvccpb::KeyValue;
    use crate::store::Store;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Faulty, Rates};
    use std::time::Duration;
    use tokio::io::{AsyncWriteExt, DuplexStream, duplex};
    use tokio::time::timeout;
    use tonic::Code;

    /// Serves an instance to who has the other end, while the sender is there.
    fn serve(instance: &Instance) -> (watch::Sender<bool>, DuplexStream) {
        let (stop, stopping) = Stopping::new();
        let serving = Serving {
            stopping,
            is_closing: false,
            relayed: None,
            is_summary_enough: false,
            instance: instance.clone(),
            _connection: watch::channel(()).1,
        };
        let (near, far) = duplex(64 << 10);
        tokio::spawn(serving.run(far));
        (stop, near)
    }

    /// The sequencer does first what came behind a request that reads for longer than a view lasts.
    #[tokio::test(start_paused = true)]
    async fn answers_do_not_wait_for_that_of_a_long_request_before_them() {
        /// More than one task looks at in its turn.
        const SHORT: u64 = 1000;
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let layout = Layout::new(store.instance_prefix("test").await.unwrap());
        let options = Options {
            cache_bytes: 0,
            ..Options::default()
        };
        let instance = Instance::open(store, "test", options).await.unwrap();
        faulty.outlast(layout.current(b"long"));
        let (_stop, near) = serve(&instance);
        let (incoming, mut outgoing) = split(near);
        let mut sent = Vec::new();
        for number in 0..=SHORT {
            let put = PutRequest {
                key: if number == 0 { "long" } else { "short" }.into(),
                ..PutRequest::default()
            };
            let request = wire::request(number, Call::of_server(Request::Put(put)));
            let request = request.unwrap();
            request.encode_length_delimited(&mut sent).unwrap();
        }
        outgoing.write_all(&sent).await.unwrap();
        let mut inbox = Inbox::new(incoming);
        let short = async {
            let mut numbers = Vec::new();
            while numbers.len() < SHORT as usize {
                assert!(inbox.read().await.unwrap());
                while let Some(told) = inbox.next::<Answers>().unwrap() {
                    numbers.extend(told.answers.iter().map(|answer| answer.number));
                }
            }
            numbers
        };
        // Before clients give up.
        let short = timeout(Duration::from_millis(6500), short).await;
        assert_eq!(short.unwrap(), Vec::from_iter(1..=SHORT));
        instance.close().await;
    }

    #[test]
    fn an_answer_that_is_too_large_is_said_to_be() {
        // They share their bytes.
        let before = KeyValue {
            value: vec![7; 1 << 20].into(),
            ..KeyValue::default()
        };
        let deleted = Response::Delete(DeleteRangeResponse {
            prev_kvs: vec![before; 2048],
            ..DeleteRangeResponse::default()
        });
        let sent = fill(&mut wire::answer(1, Some(Ok(deleted))).into_iter());
        assert!(sent[0].encoded_len() < 200);
        let Some(answer::Answer::Failure(failure)) = &sent[0].answer else {
            panic!("it is no failure");
        };
        assert_eq!(failure.code, Code::ResourceExhausted as i32);
    }

    #[tokio::test(start_paused = true)]
    async fn an_instance_that_closes_is_let_go() {
        let store = Store::Memory(Memory::new());
        let opened = Instance::open(store, "test", Options::default()).await;
        let instance = opened.unwrap();
        let (_stop, near) = serve(&instance);
        instance.close().await;
        let mut inbox = Inbox::new(near);
        let told = async {
            loop {
                assert!(inbox.read().await.unwrap());
                while let Some(told) = inbox.next::<Answers>().unwrap() {
                    if told.closing {
                        return;
                    }
                }
            }
        };
        timeout(10 * BEAT, told).await.unwrap();
    }
}
