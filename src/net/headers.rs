//! The headers that kvtool's client sends and its server reads.

use tonic::codegen::http::HeaderName;

/// Set to `true` by a client that would rather fail than hang on a server without a leader.
pub(crate) static REQUIRE_LEADER: HeaderName = HeaderName::from_static("hasleader");

/// The beginning of the user agent of kvtool's own client.
pub(crate) const OWN_USER_AGENT: &str = "kvtool";
