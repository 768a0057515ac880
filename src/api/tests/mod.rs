//! Tests of a server in this process, through its ports.
#![allow(clippy::unwrap_used)]

mod instance_ports;
mod server;

use crate::pb::etcdserverpb::PutRequest;
use bytes::Bytes;

fn put_request(key: impl Into<Bytes>, value: impl Into<Bytes>) -> PutRequest {
    PutRequest {
        key: key.into(),
        value: value.into(),
        ..PutRequest::default()
    }
}
