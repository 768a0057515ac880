//! Harnesses for the parsers of client connections. The first byte of an input sets the size of the
//! chunks in which the rest arrives, which must not affect the result.

use crate::api::gateway::{json, routes};
use crate::api::grpc::unary;
use crate::net::transport::authority::{AuthorityRewriter, PREFACE};
use crate::net::transport::framing::PREFIX_BYTES;
use crate::net::transport::request_body::MessageSizes;
use crate::pb::etcdserverpb::PutRequest;
use bytes::Bytes;
use futures_util::{FutureExt, TryStreamExt, stream};
use prost::Message;
use std::convert::Infallible;
use std::sync::LazyLock;
use tokio::runtime::{Builder, Runtime};
use tonic::body::Body;

const MESSAGE_BYTES_MAX: usize = 1000;

/// Gateway paths, each with a valid body.
const GATEWAY_REQUESTS: [(&str, &str); 6] = [
    (
        "/v3/kv/put",
        r#"{"key":"YQ==","value":"Ym\nFy","lease":"7","prev_kv":true,"x":[{"y":"}\""}]}"#,
    ),
    (
        "/v3/kv/range",
        r#"{"key":"YQ","rangeEnd":"Yg==","limit":1e2,"sort_order":"DESCEND","sortTarget":1}"#,
    ),
    (
        "/v3/kv/txn",
        r#"{"compare":[{"key":"YQ==","target":"MOD","mod_revision":"-1"}],
            "success":[{"requestTxn":{"failure":[{"request_put":{"key":"YQ==\n"}}]}}]}"#,
    ),
    (
        "/v3/watch",
        r#"{"create_request":{"key":"YQ==","filters":["NOPUT",1]}} {"progress_request":{}}"#,
    ),
    ("/v3/lease/keepalive", "{\"ID\":1}\n{\"ID\":\"2\"}\n"),
    (
        "/v3/auth/user/add",
        r#"{"name":"\u00e9\\","password":null,"options":{"no_password":true}}"#,
    ),
];

/// Splits an input into its chunk size and its data.
fn chunk_size(input: &[u8]) -> (usize, &[u8]) {
    let (size, data) = input.split_first().unwrap_or((&0, &[]));
    (usize::from(*size) + 1, data)
}

fn body(data: &[u8], chunk_bytes: usize) -> Body {
    let chunks = data.chunks(chunk_bytes).map(Bytes::copy_from_slice);
    let chunks: Vec<_> = chunks.map(Ok::<_, Infallible>).collect();
    Body::new(axum::body::Body::from_stream(stream::iter(chunks)))
}

/// Passes the frames of an HTTP/2 connection through the `:authority` rewriter. Returns whether it
/// rewrote anything.
pub fn hpack(input: &[u8]) -> bool {
    let (chunk_bytes, frames) = chunk_size(input);
    let sent = [PREFACE, frames].concat();
    let rewrite = |chunk_bytes| {
        let mut rewriter = AuthorityRewriter::default();
        let mut output = Vec::new();
        for chunk in sent.chunks(chunk_bytes) {
            rewriter.feed(chunk);
            output.extend(rewriter.take(chunk_bytes));
        }
        rewriter.end();
        output.extend(rewriter.take(usize::MAX));
        output
    };

    let output = rewrite(chunk_bytes);
    assert_eq!(output.len(), sent.len());
    assert_eq!(output, rewrite(sent.len()));
    output != sent
}

pub(super) fn hpack_seeds() -> Vec<Vec<u8>> {
    const SETTINGS: [u8; 9] = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    let blocks: [(u8, &[u8]); 5] = [
        (0x04, b"\x83\x86\x44\x02/a\x41\x0ahttp://a:1\x40\x01x\x01y"),
        // `/run/etcd.sock`, Huffman-encoded, after a table size update.
        (
            0x04,
            b"\x3f\xe1\x1f\x41\x8a\x62\xcb\x6a\x60\xa9\x24\x8b\xa0\xe4\xeb",
        ),
        (0x04, b"\x83\x40\x0a:authority\x03a,b"),
        // An empty authority.
        (0x04, b"\x83\x81\x86"),
        // Padding and a priority.
        (0x2c, b"\x02\0\0\0\0\x09\x01\x02%a\0\0"),
    ];
    let seed = |(flags, block): (u8, &[u8])| {
        // The header of a HEADERS frame (type 1) on stream 1.
        let header = [0, 0, block.len() as u8, 1, flags, 0, 0, 0, 1];
        [&[6][..], &SETTINGS, &header, block, &header, block].concat()
    };
    blocks.map(seed).into()
}

/// Reads the body of a gRPC call.
pub fn grpc_framing(input: &[u8]) -> bool {
    let (chunk_bytes, data) = chunk_size(input);
    let read = |chunk_bytes| {
        let message = unary::read(body(data, chunk_bytes), MESSAGE_BYTES_MAX).now_or_never();
        let message = message.expect("the whole body is ready");
        let mut sizes = MessageSizes::default();
        let sizes = data.chunks(chunk_bytes).map(|chunk| sizes.largest(chunk));
        (message.map_err(|status| status.code()), sizes.max())
    };

    let (message, reserved) = read(usize::MAX);
    assert_eq!(read(chunk_bytes), (message.clone(), reserved));
    let Ok(message) = message else {
        return false;
    };

    assert_eq!(data[1..PREFIX_BYTES], (message.len() as u32).to_be_bytes());
    assert!(data[PREFIX_BYTES..].starts_with(&message));
    assert!(message.len() <= MESSAGE_BYTES_MAX && Some(message.len()) <= reserved);
    true
}

pub(super) fn grpc_framing_seeds() -> Vec<Vec<u8>> {
    let framed = |value_bytes: usize| {
        let put = PutRequest {
            value: vec![7; value_bytes].into(),
            ..PutRequest::default()
        };
        let length = (put.encoded_len() as u32).to_be_bytes();
        [&[0][..], &length, &put.encode_to_vec()].concat()
    };
    vec![
        [vec![0], framed(0)].concat(),
        [vec![3], framed(10), framed(20)].concat(),
        [vec![100], framed(300)].concat(),
    ]
}

/// Converts the body of a gateway request to messages, and those back to JSON. The second byte of
/// the input selects the path.
pub fn gateway_json(input: &[u8]) -> bool {
    // Large messages are converted on a runtime's blocking pool.
    static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
        let runtime = Builder::new_current_thread().build();
        runtime.expect("a runtime without drivers needs no resources")
    });

    let (chunk_bytes, data) = chunk_size(input);
    let Some((path, text)) = data.split_first() else {
        return false;
    };
    let (path, _) = GATEWAY_REQUESTS[usize::from(*path) % GATEWAY_REQUESTS.len()];
    let kind = &routes::method(path).expect("the path exists").request;

    let parse = |text: &[u8], chunk_bytes| {
        let messages = json::messages(body(text, chunk_bytes), kind, usize::MAX);
        RUNTIME.block_on(messages.try_collect::<Vec<Bytes>>()).ok()
    };

    let messages = parse(text, usize::MAX);
    assert_eq!(parse(text, chunk_bytes), messages);
    for message in messages.iter().flatten() {
        let text = RUNTIME.block_on(json::translated(kind, message.clone()));
        let text = text.expect("a parsed message can be written as JSON");
        assert_eq!(parse(&text, usize::MAX), Some(vec![message.clone()]));
    }
    messages.is_some()
}

pub(super) fn gateway_json_seeds() -> Vec<Vec<u8>> {
    let requests = (0_u8..).zip(GATEWAY_REQUESTS);
    let seeds = requests.map(|(path, (_, body))| [&[6, path][..], body.as_bytes()].concat());
    seeds.collect()
}
