//! The version of the protocol between servers, which they announce in requests and responses
//! (ADR 39). It covers the Raft messages and entries, and the forwarded writes.

use hyper::HeaderMap;

/// The name of the header. Its value is a decimal number.
pub(super) const HEADER: &str = "kvtool-version";
/// The version of this build.
pub(super) const VERSION: u32 = 7;
/// The oldest release that this build runs beside, and its version.
const OLDEST_RELEASE: &str = "0.8.0";
const OLDEST_VERSION: u32 = 6;

/// Why this server does not work with another.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum VersionError {
    #[error(
        "one of the two servers runs a release before kvtool {OLDEST_RELEASE}, which cannot run \
         beside kvtool {}: upgrade the cluster one release at a time",
        env!("CARGO_PKG_VERSION")
    )]
    TooOld,
    #[error("the header {HEADER} is not a number")]
    Malformed,
}

/// Checks the version that another server announces in `headers`.
///
/// A newer server is accepted, because only that server knows which versions it can work with.
pub(super) fn check(headers: &HeaderMap) -> Result<(), VersionError> {
    let value = headers.get(HEADER).ok_or(VersionError::TooOld)?;
    match value
        .to_str()
        .ok()
        .and_then(|text| text.parse::<u32>().ok())
    {
        Some(OLDEST_VERSION..) => Ok(()),
        Some(_) => Err(VersionError::TooOld),
        None => Err(VersionError::Malformed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::HeaderValue;

    #[test]
    fn only_older_and_malformed_versions_are_refused() {
        let announced = |text| {
            let mut headers = HeaderMap::new();
            headers.insert(HEADER, HeaderValue::from_static(text));
            check(&headers)
        };
        assert_eq!(announced("6"), Ok(()));
        assert_eq!(announced("200"), Ok(()));
        assert_eq!(announced("5"), Err(VersionError::TooOld));
        assert_eq!(check(&HeaderMap::new()), Err(VersionError::TooOld));
        assert_eq!(announced("four"), Err(VersionError::Malformed));
    }
}
