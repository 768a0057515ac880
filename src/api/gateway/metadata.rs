//! Converts HTTP request headers to gRPC metadata.

use tonic::codegen::http::{HeaderMap, HeaderName, HeaderValue, header};
use tonic::metadata::MetadataMap;

/// Prefix of the headers that carry metadata.
const PREFIX: &str = "grpc-metadata-";

/// Returns the authorization header and the prefixed metadata headers. All other headers are
/// dropped.
pub(super) fn of(headers: &HeaderMap) -> MetadataMap {
    let forwarded = headers.iter().filter_map(|(name, value)| {
        let name: HeaderName = match name.as_str().strip_prefix(PREFIX) {
            // Like grpc-gateway, drop invalid names.
            Some(name) if is_text(value) => name.parse().ok()?,
            None if name == header::AUTHORIZATION => name.clone(),
            _ => return None,
        };
        Some((name, value.clone()))
    });

    let mut metadata = HeaderMap::new();
    for (name, value) in forwarded {
        metadata.append(name, value);
    }
    MetadataMap::from_headers(metadata)
}

/// Returns whether a value consists of printable ASCII characters.
fn is_text(value: &HeaderValue) -> bool {
    value
        .as_bytes()
        .iter()
        .all(|byte| (0x20..=0x7e).contains(byte))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_token_and_metadata_headers_are_forwarded() {
        let headers: HeaderMap = [
            ("authorization", &b"one"[..]),
            ("grpc-metadata-token", b"two"),
            ("grpc-metadata-hasleader", b"true"),
            ("grpc-metadata-", b"nameless"),
            ("grpc-metadata-not-text", b"\xff"),
            ("token", b"three"),
            ("cookie", b"four"),
        ]
        .into_iter()
        .map(|(name, value)| {
            let value = HeaderValue::from_bytes(value);
            (HeaderName::from_static(name), value.unwrap())
        })
        .collect();
        let forwarded = of(&headers).into_headers();
        let mut forwarded: Vec<_> = forwarded
            .iter()
            .map(|(name, value)| (name.as_str(), value.to_str().unwrap()))
            .collect();
        forwarded.sort_unstable();
        let expected = [
            ("authorization", "one"),
            ("hasleader", "true"),
            ("token", "two"),
        ];
        assert_eq!(forwarded, expected);
    }
}
