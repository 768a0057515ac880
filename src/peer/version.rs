//! The header in which servers announce their version to each other, in requests and responses.

use crate::store::version::{OLDEST_PEER, UNANNOUNCED, VERSION};
use hyper::HeaderMap;

/// The name of the header. Its value is a decimal number.
pub(super) const HEADER: &str = "kvtool-version";

/// Returns the version that another server announces in `headers`.
///
/// A newer server is accepted, because only that server knows which versions it can work with.
///
/// # Errors
///
/// Returns the reason if the version is malformed or too old.
pub(super) fn check(headers: &HeaderMap) -> Result<u32, String> {
    let Some(value) = headers.get(HEADER) else {
        return Ok(UNANNOUNCED);
    };
    match value.to_str().ok().and_then(|text| text.parse().ok()) {
        Some(version) if version >= OLDEST_PEER => Ok(version),
        Some(version) => Err(format!(
            "a server of version {version} cannot work with one of version {VERSION}: upgrade the \
             older server to a release with version {OLDEST_PEER} or later"
        )),
        None => Err(format!("the header {HEADER} is not a number")),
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
            check(&headers).ok()
        };
        assert_eq!(check(&HeaderMap::new()), Ok(UNANNOUNCED));
        assert_eq!(announced("3"), Some(3));
        assert_eq!(announced("200"), Some(200));
        assert_eq!(announced("2"), None);
        assert_eq!(announced("four"), None);
    }
}
