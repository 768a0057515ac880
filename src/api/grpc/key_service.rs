//! The KV service together with its fast path for unary calls.

use super::call_metrics::Call;
use super::unary::{self, KvHandler, Method};
use crate::mvcc::RESPONSE_BYTES_MAX;
use crate::net::origin::Origin;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::pb::etcdserverpb::kv_server::{Kv, KvServer};
use std::sync::Arc;
use tonic::codec::CompressionEncoding;
use tonic::codegen::http::{Request, Response};

/// The KV service. It bypasses the router because it gets nearly all calls, and each router layer
/// wraps the request and response again.
pub struct KeyService<K: Kv> {
    pub(crate) keys: Arc<K>,
    request_bytes_max: usize,
    /// The tonic server, for streaming and compressed calls and those without a fast path.
    pub(crate) server: KvServer<K>,
}

impl<K: Kv> KeyService<K> {
    /// Creates the service with a request size limit.
    pub fn new(keys: K, request_bytes_max: usize) -> Self {
        let keys = Arc::new(keys);
        Self {
            request_bytes_max,
            server: KvServer::from_arc(keys.clone())
                .max_decoding_message_size(request_bytes_max)
                .max_encoding_message_size(RESPONSE_BYTES_MAX)
                .accept_compressed(CompressionEncoding::Gzip),
            keys,
        }
    }
}

impl<K: Kv> Clone for KeyService<K> {
    fn clone(&self) -> Self {
        Self {
            keys: self.keys.clone(),
            request_bytes_max: self.request_bytes_max,
            server: self.server.clone(),
        }
    }
}

impl<K: Kv + KvHandler> KeyService<K> {
    /// Handles and counts a unary call without going through tonic.
    pub(crate) fn handle(
        &self,
        method: Method,
        request: Request<RequestBody>,
        origin: Arc<Origin>,
        call: Option<Call>,
    ) -> impl Future<Output = Response<UnaryBody>> + Send + use<K> {
        let keys = self.keys.clone();
        unary::handle(keys, method, request, origin, self.request_bytes_max, call)
    }
}
