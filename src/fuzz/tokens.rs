//! The harness for JSON Web Tokens.

use crate::mvcc::auth::Jwt;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use std::time::Duration;

const SECRET: &[u8] = b"secret";

/// Appends the signature to a token's header and claims.
fn sign(unsigned: &str) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, SECRET);
    let signature = hmac::sign(&key, unsigned.as_bytes());
    format!("{unsigned}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Returns a correctly signed token with these claims.
fn token(claims: &[u8]) -> String {
    let header = URL_SAFE_NO_PAD.encode(r#"{"alg":"HS256","typ":"JWT"}"#);
    sign(&format!("{header}.{}", URL_SAFE_NO_PAD.encode(claims)))
}

/// Verifies the input as a token. Since a fuzzer cannot find a signature, it also verifies a signed
/// token that has the input as its claims.
pub fn jwt(input: &[u8]) -> bool {
    let jwt = Jwt::new("HS256", Some(SECRET), None, Duration::ZERO);
    let jwt = jwt.expect("any secret is valid").of_instance("one", None);

    let text = String::from_utf8_lossy(input);
    if jwt.caller(&text).is_some() {
        let (unsigned, _) = text.rsplit_once('.').unwrap_or_default();
        assert_eq!(text, sign(unsigned));
        return true;
    }
    jwt.caller(&token(input)).is_some()
}

pub(super) fn jwt_seeds() -> Vec<Vec<u8>> {
    let claims = [
        r#"{"username":"root","revision":7}"#,
        r#"{"username":"a","revision":1.0,"exp":1e11,"nbf":0,"instance":"one","aud":["b"]}"#,
    ];
    let seeds = |claims: &str| [claims.as_bytes().to_vec(), token(claims.as_bytes()).into()];
    claims.into_iter().flat_map(seeds).collect()
}
