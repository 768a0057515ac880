use super::*;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use h2::client::{self, SendRequest};
use http_body::Frame;
use std::sync::atomic::AtomicUsize;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio::sync::{mpsc, oneshot};
use tokio::task::{JoinHandle, yield_now};
use tonic::codegen::http::HeaderValue;

const SECOND: Duration = Duration::from_secs(1);
const LIMITS: Limits = Limits {
    max_request_bytes: 0,
    max_concurrent_streams: 100,
    max_connections: 1,
    keepalive_interval: None,
    keepalive_timeout: SECOND,
};

/// The connection preface followed by an empty SETTINGS frame.
const BEGIN: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

/// Counts how often it is woken.
#[derive(Default)]
struct Woken(AtomicUsize);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

/// Regression test: a wake-up in the last round was lost, and the connection hung forever.
#[test]
fn wake_up_triggers_another_round_or_wakes_task() {
    for wake_ups in 0..ROUNDS_MAX + 3 {
        let (suppressor, woken) = (
            Arc::new(WakeSuppressor::default()),
            Arc::new(Woken::default()),
        );
        let waker = Waker::from(suppressor.clone());
        let mut rounds = 0;
        let attended = suppressor.run_rounds(&woken.clone().into(), || {
            rounds += 1;
            if rounds <= wake_ups {
                waker.wake_by_ref();
            }
            Ok(ControlFlow::Continue(()))
        });
        assert!(attended.unwrap().is_continue());
        assert_eq!(rounds, ROUNDS_MAX.min(wake_ups + 1));
        let is_late = wake_ups >= ROUNDS_MAX;
        assert_eq!(woken.0.load(Ordering::Relaxed), usize::from(is_late));
        // The task is woken once, whether the wake-up came in the last round or afterwards.
        waker.wake_by_ref();
        assert_eq!(woken.0.load(Ordering::Relaxed), 1);
    }
}

/// A body of `left` chunks of `bytes` bytes each that counts the chunks read.
#[derive(Default)]
struct ChunkedBody {
    left: usize,
    bytes: usize,
    taken: Arc<AtomicUsize>,
}

impl Body for ChunkedBody {
    type Data = Bytes;
    type Error = StdError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, StdError>>> {
        if self.left == 0 {
            return Poll::Ready(None);
        }
        self.left -= 1;
        self.taken.fetch_add(1, Ordering::Relaxed);
        Poll::Ready(Some(Ok(Frame::data(vec![7; self.bytes].into()))))
    }

    fn is_end_stream(&self) -> bool {
        self.left == 0
    }
}

type ResponseFuture = BoxFuture<'static, Response<ChunkedBody>>;

/// Connects a client to a server that runs `handler`. Calls to `/short` run inline.
async fn connect(
    limits: Limits,
    mut handler: impl FnMut(Request<RequestBody>) -> ResponseFuture + Send + 'static,
    stopping: impl Future + Send + 'static,
) -> (SendRequest<Bytes>, JoinHandle<Result<(), h2::Error>>) {
    let (here, there) = duplex(1 << 20);
    let serving = crate::runtime::task::spawn(async move {
        let handler = move |request: Request<RequestBody>| match request.uri().path() {
            "/short" => Dispatch::Short(handler(request)),
            _ => Dispatch::Long(handler(request)),
        };
        serve(
            there,
            Meter::default(),
            &limits,
            budget(),
            handler,
            stopping,
        )
        .await
    });
    let (client, connection) = client::handshake(here).await.unwrap();
    crate::runtime::task::spawn(connection);
    (client, serving)
}

fn budget() -> Arc<ConnectionBudget> {
    ConnectionBudget::new(&LIMITS, &crate::memory::Memory::unlimited(), None)
}

fn request(path: &str) -> Request<()> {
    let uri = format!("http://test{path}");
    Request::post(uri).body(()).unwrap()
}

/// Reads an entire response body and returns its length.
async fn read(mut body: RecvStream) -> Result<usize, h2::Error> {
    let mut bytes = 0;
    while let Some(data) = body.data().await {
        let length = data?.len();
        body.flow_control().release_capacity(length)?;
        bytes += length;
    }
    Ok(bytes)
}

/// The test reads the body itself, like a call whose thread stalled just after it checked its deadline.
#[tokio::test(start_paused = true)]
async fn request_body_fails_after_the_deadline() {
    let (sender, mut bodies) = mpsc::unbounded_channel();
    let handler = move |request: Request<RequestBody>| {
        sender.send(request.into_body()).unwrap();
        std::future::pending().boxed()
    };
    let (mut client, _serving) = connect(LIMITS, handler, std::future::pending::<()>()).await;
    let head = Request::post("http://test/long")
        .header("content-type", "application/grpc")
        .header("grpc-timeout", "1S");
    let (_response, mut stream) = client.send_request(head.body(()).unwrap(), false).unwrap();
    let mut body = bodies.recv().await.unwrap();
    for expected in [None, Some(tonic::Code::DeadlineExceeded)] {
        stream.send_data(vec![0; 5].into(), false).unwrap();
        let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await;
        assert_eq!(frame.unwrap().err().map(|it| it.code()), expected);
        sleep(2 * SECOND).await;
    }
}

/// A waiting call blocks no other call, whether it runs inline or in a task.
#[tokio::test]
async fn calls_run_concurrently() {
    for path in ["/short", "/long"] {
        let (go, gone) = oneshot::channel::<()>();
        let mut gone = Some(gone);
        let handler = move |_| {
            let gone = gone.take();
            async move {
                if let Some(gone) = gone {
                    gone.await.unwrap();
                }
                let chunks = ChunkedBody {
                    left: 3,
                    bytes: 10,
                    ..ChunkedBody::default()
                };
                Response::new(chunks)
            }
            .boxed()
        };
        let stopping = std::future::pending::<()>();
        let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
        let (first, _) = client.send_request(request(path), true).unwrap();
        let (second, _) = client.send_request(request(path), true).unwrap();
        assert_eq!(read(second.await.unwrap().into_body()).await.unwrap(), 30);
        go.send(()).unwrap();
        assert_eq!(read(first.await.unwrap().into_body()).await.unwrap(), 30);
    }
}

/// Counts how often a connection task is woken while it is being polled.
#[derive(Default)]
struct Polled {
    task: AtomicWaker,
    is_polled: AtomicBool,
    woken: AtomicUsize,
}

impl Wake for Polled {
    fn wake(self: Arc<Self>) {
        let is_polled = self.is_polled.load(Ordering::Relaxed);
        self.woken.fetch_add(is_polled.into(), Ordering::Relaxed);
        self.task.wake();
    }
}

/// `FuturesUnordered` wakes its poller after it has polled every call.
#[tokio::test]
async fn a_call_that_waits_does_not_wake_its_connection() {
    let polled = Arc::new(Polled::default());
    let (begun, mut calls) = mpsc::unbounded_channel();
    let handler = move |_: Request<RequestBody>| {
        let (go, gone) = oneshot::channel::<()>();
        begun.send(go).unwrap();
        let response = async move {
            gone.await.unwrap();
            Response::<ChunkedBody>::default()
        };
        Dispatch::<_, ResponseFuture>::Short(response.boxed())
    };
    let (here, there) = duplex(1 << 20);
    let watched = polled.clone();
    crate::runtime::task::spawn(async move {
        let mut serving = pin!(serve(
            there,
            Meter::default(),
            &LIMITS,
            budget(),
            handler,
            std::future::pending::<()>()
        ));
        let waker = Waker::from(watched.clone());
        poll_fn(|context| {
            watched.task.register(context.waker());
            watched.is_polled.store(true, Ordering::Relaxed);
            let ended = serving.as_mut().poll(&mut Context::from_waker(&waker));
            watched.is_polled.store(false, Ordering::Relaxed);
            ended
        })
        .await
    });
    let (mut client, connection) = client::handshake(here).await.unwrap();
    crate::runtime::task::spawn(connection);
    for round in 0..3 {
        let (response, _) = client.send_request(request("/"), true).unwrap();
        let go = calls.recv().await.unwrap();
        yield_now().await;
        go.send(()).unwrap();
        response.await.unwrap();
        if round == 0 {
            // Ignore the wake-ups from connection setup.
            polled.woken.store(0, Ordering::Relaxed);
        }
    }
    assert_eq!(polled.woken.load(Ordering::Relaxed), 0);
}

/// A call is dropped when the client resets its stream or disconnects.
#[tokio::test(start_paused = true)]
async fn call_is_dropped_on_reset_or_disconnect() {
    for path in ["/short", "/long"] {
        let (begun, mut calls) = mpsc::unbounded_channel();
        let handler = move |_| {
            let (held, dropped) = oneshot::channel::<()>();
            begun.send(dropped).unwrap();
            async move {
                std::future::pending::<()>().await;
                drop(held);
                Response::default()
            }
            .boxed()
        };
        let stopping = std::future::pending::<()>();
        let (mut client, serving) = connect(LIMITS, handler, stopping).await;
        let (response, mut stream) = client.send_request(request(path), false).unwrap();
        let dropped = calls.recv().await.unwrap();
        stream.send_reset(Reason::CANCEL);
        assert!(timeout(SECOND, dropped).await.unwrap().is_err());
        drop((response, stream));

        let (response, stream) = client.send_request(request(path), false).unwrap();
        let dropped = calls.recv().await.unwrap();
        drop((response, stream, client));
        assert!(timeout(SECOND, dropped).await.unwrap().is_err());
        timeout(SECOND, serving).await.unwrap().unwrap().unwrap();
    }
}

/// The response body is not polled far ahead of the client.
#[tokio::test]
async fn response_body_respects_backpressure() {
    const PIECE_BYTES: usize = 64 * 1024;
    const PIECES: usize = 100;
    let taken = Arc::new(AtomicUsize::new(0));
    let counted = taken.clone();
    let handler = move |_| {
        let chunks = ChunkedBody {
            left: PIECES,
            bytes: PIECE_BYTES,
            taken: counted.clone(),
        };
        ready(Response::new(chunks)).boxed()
    };
    let stopping = std::future::pending::<()>();
    let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
    let (response, _) = client.send_request(request("/short"), true).unwrap();
    let body = response.await.unwrap().into_body();
    for _ in 0..1000 {
        yield_now().await;
    }
    let ahead = taken.load(Ordering::Relaxed);
    assert!(ahead <= WAITING_BYTES_MAX / PIECE_BYTES + 3, "{ahead}");
    assert_eq!(read(body).await.unwrap(), PIECES * PIECE_BYTES);
}

/// A request may be larger than the flow control window.
#[tokio::test]
async fn reading_releases_flow_control_capacity() {
    const BYTES: usize = 3 * STREAM_WINDOW_BYTES as usize;
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let handler = move |request: Request<RequestBody>| {
        let sender = sender.clone();
        async move {
            let mut body = request.into_body();
            let mut bytes = 0;
            while let Some(frame) = poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).await {
                bytes += frame.unwrap().into_data().unwrap().len();
            }
            sender.send(bytes).unwrap();
            Response::default()
        }
        .boxed()
    };
    let stopping = std::future::pending::<()>();
    let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
    let (response, mut stream) = client.send_request(request("/short"), false).unwrap();
    stream.send_data(vec![0; BYTES].into(), true).unwrap();
    response.await.unwrap();
    assert_eq!(receiver.recv().await, Some(BYTES));
}

/// Proxies pass on tokens that are larger than an HTTP/2 frame.
#[tokio::test]
async fn large_headers_are_accepted_up_to_limit() {
    let handler = |_| ready(Response::default()).boxed();
    let stopping = std::future::pending::<()>();
    let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
    let bytes_max = HEAD_BYTES_MAX as usize;
    for (token_bytes, status) in [
        (bytes_max / 2, StatusCode::OK),
        (bytes_max, StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE),
    ] {
        let mut request = request("/short");
        let token = HeaderValue::try_from("t".repeat(token_bytes)).unwrap();
        request.headers_mut().insert("token", token);
        let (response, _) = client.send_request(request, true).unwrap();
        assert_eq!(response.await.unwrap().status(), status);
    }
    for (fields, status) in [
        (HEAD_FIELDS_MAX, StatusCode::OK),
        (
            HEAD_FIELDS_MAX + 1,
            StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
        ),
    ] {
        let mut request = request("/short");
        for _ in 0..fields {
            request
                .headers_mut()
                .append("a", HeaderValue::from_static("b"));
        }
        let (response, _) = client.send_request(request, true).unwrap();
        assert_eq!(response.await.unwrap().status(), status);
    }
}

/// On shutdown, in-flight calls finish and new calls are refused.
#[tokio::test(start_paused = true)]
async fn shutdown_waits_for_in_flight_calls() {
    let (stop, stopping) = oneshot::channel::<()>();
    let (begun, mut calls) = mpsc::unbounded_channel();
    let handler = move |_| {
        let (go, gone) = oneshot::channel::<()>();
        begun.send(go).unwrap();
        async move {
            gone.await.unwrap();
            Response::default()
        }
        .boxed()
    };
    let (mut client, serving) = connect(LIMITS, handler, stopping).await;
    let (response, _) = client.send_request(request("/short"), true).unwrap();
    let go = calls.recv().await.unwrap();
    stop.send(()).unwrap();
    while client.clone().ready().await.is_ok() {
        yield_now().await;
    }
    go.send(()).unwrap();
    assert!(response.await.unwrap().body().is_end_stream());
    timeout(SECOND, serving).await.unwrap().unwrap().unwrap();
}

/// A client that ignores pings is disconnected. One that acknowledges them may stay idle.
#[tokio::test(start_paused = true)]
async fn unresponsive_client_is_disconnected() {
    let limits = Limits {
        keepalive_interval: Some(10 * SECOND),
        ..LIMITS
    };
    let handler = |_| ready(Response::default()).boxed();
    let stopping = std::future::pending::<()>();
    let (client, mut serving) = connect(limits, handler, stopping).await;
    assert!(timeout(100 * SECOND, &mut serving).await.is_err());
    drop(client);
    // Sending the final frames may fail.
    let _ = serving.await.unwrap();

    // Test with and without buffer space for the server's output.
    for capacity in [1 << 20, BEGIN.len()] {
        let (mut here, there) = duplex(capacity);
        let handler = |_| {
            Dispatch::<_, ResponseFuture>::Short(ready(Response::<ChunkedBody>::default()).boxed())
        };
        let serving = serve(
            there,
            Meter::default(),
            &limits,
            budget(),
            handler,
            std::future::pending::<()>(),
        );
        here.write_all(BEGIN).await.unwrap();
        let begun = Instant::now();
        timeout(100 * SECOND, serving).await.unwrap().unwrap();
        assert!(begun.elapsed() >= 11 * SECOND);
    }
}

/// The server keeps reading until the client closes the connection or the linger timeout expires.
#[tokio::test(start_paused = true)]
async fn finished_connection_lingers_for_client() {
    const ROOM: usize = 1024;
    // A GOAWAY frame with no error.
    const GO_AWAY: [u8; 17] = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    for closes in [true, false] {
        let (mut here, there) = duplex(ROOM);
        let handler = |_| {
            Dispatch::<_, ResponseFuture>::Short(ready(Response::<ChunkedBody>::default()).boxed())
        };
        let serving = crate::runtime::task::spawn(async move {
            serve(
                there,
                Meter::default(),
                &LIMITS,
                budget(),
                handler,
                std::future::pending::<()>(),
            )
            .await
        });
        here.write_all(&[BEGIN, &GO_AWAY].concat()).await.unwrap();
        here.read_to_end(&mut Vec::new()).await.unwrap();
        here.write_all(&[0; 3 * ROOM]).await.unwrap();
        let ended = Instant::now();
        let _open = (!closes).then_some(here);
        serving.await.unwrap().unwrap();
        assert_eq!(ended.elapsed() < LINGER_TIMEOUT, closes);
    }
}

/// A client may send many small messages before any of them is read.
#[tokio::test]
async fn many_small_messages_wait_to_be_read() {
    const MESSAGES: usize = 50_000;
    let (go, gone) = oneshot::channel::<()>();
    let mut gone = Some(gone);
    let handler = move |request: Request<RequestBody>| {
        let gone = gone.take().unwrap();
        async move {
            gone.await.unwrap();
            let mut body = request.into_body();
            let mut bytes = 0;
            while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await
            {
                bytes += frame.unwrap().data_ref().map_or(0, Bytes::len);
            }
            Response::new(ChunkedBody {
                left: 1,
                bytes,
                ..ChunkedBody::default()
            })
        }
        .boxed()
    };
    let stopping = std::future::pending::<()>();
    let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
    let (response, mut sending) = client.send_request(request("/long"), false).unwrap();
    for number in 1..=MESSAGES {
        let is_last = number == MESSAGES;
        sending
            .send_data(Bytes::from_static(b"m"), is_last)
            .unwrap();
    }
    // The server processes this after all the messages.
    client.clone().ready().await.unwrap();
    go.send(()).unwrap();
    let bytes = read(response.await.unwrap().into_body()).await.unwrap();
    assert_eq!(bytes, MESSAGES);
}

/// The rest of a rejected request arrives after its stream has closed.
#[tokio::test]
async fn a_connection_outlives_many_refusals() {
    const REFUSALS: usize = 1_100;
    let handler = |_| ready(Response::<ChunkedBody>::default()).boxed();
    let stopping = std::future::pending::<()>();
    let (mut client, _serving) = connect(LIMITS, handler, stopping).await;
    for _ in 0..REFUSALS {
        client = client.ready().await.unwrap();
        let (response, mut sending) = client.send_request(request("/short"), false).unwrap();
        // The response may arrive first, in which case these sends fail.
        let _ = sending.send_data(vec![7; 1_000].into(), false);
        let _ = sending.send_data(vec![7; 1_000].into(), true);
        response.await.unwrap();
    }
}

/// Streams that are not read pause all others, so their client must not stay connected.
#[tokio::test(start_paused = true)]
async fn client_that_leaves_its_streams_unread_is_disconnected() {
    const BYTES: usize = 4 << 20;
    let taken = Arc::new(AtomicUsize::new(0));
    let counted = taken.clone();
    let handler = move |_| {
        let chunks = ChunkedBody {
            left: 10,
            bytes: BYTES,
            taken: counted.clone(),
        };
        ready(Response::new(chunks)).boxed()
    };
    let stopping = std::future::pending::<()>();
    let (mut client, mut serving) = connect(LIMITS, handler, stopping).await;
    let mut open = |streams| {
        let requests = (0..streams).map(|_| client.send_request(request("/long"), true));
        requests.map(Result::unwrap).collect::<Vec<_>>()
    };
    // Each stream buffers its first chunk and one more, and 32 of those fill the budget.
    let _within_budget = open(31);
    assert!(timeout(100 * SECOND, &mut serving).await.is_err());
    let _beyond_budget = open(9);
    assert!(timeout(5 * SECOND, &mut serving).await.is_err());
    assert_eq!(taken.load(Ordering::Relaxed), 40 + 32);
    // Sending the final frames may fail.
    let _ = timeout(100 * SECOND, serving).await.unwrap().unwrap();
}
