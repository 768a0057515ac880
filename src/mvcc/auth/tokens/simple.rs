//! Simple tokens, which only an instance's servers can issue and all of them can verify.
//!
//! A token contains the user name and issue time, signed with the instance's secret and the user's
//! password hash. Nothing is stored for it, and it becomes invalid when the password changes, the
//! user is deleted or authentication is disabled. As in etcd, each server tracks the last use
//! separately. Times come from the keyspace clock, on which all servers agree.

use super::Name;
use crate::mvcc::auth::Rules;
use crate::mvcc::keyspace::AuthState;
use crate::pb::authpb::User;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::RwLock;
use std::collections::HashMap;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

/// Maximum number of tokens whose last use is tracked. Other tokens expire one TTL after they were
/// issued.
const REMEMBERED_MAX: usize = 64 * 1024;
const TIME_BYTES: usize = 8;
/// The length of the nonce that distinguishes tokens issued at the same time.
const NONCE_BYTES: usize = 8;

/// Issues and verifies simple tokens.
#[derive(Debug)]
pub struct Simple {
    ttl_ms: i64,
    used: RwLock<Remembered>,
}

/// Recently used tokens in two generations. When `recent` reaches half the limit, it replaces
/// `older`, whose tokens are forgotten. That limits the memory without keeping the tokens in order
/// of use, so that the usual check needs only a read lock.
#[derive(Default)]
struct Remembered {
    recent: HashMap<String, Used>,
    /// A token moves back to `recent` when it is used again.
    older: HashMap<String, Used>,
}

struct Used {
    user: Name,
    /// The auth state under which the token was verified.
    state: AuthState,
    last_ms: AtomicI64,
}

impl std::fmt::Debug for Remembered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Remembered").finish_non_exhaustive()
    }
}

impl Simple {
    /// Creates an issuer of tokens that expire `ttl` after their last use.
    pub fn new(ttl: Duration) -> Self {
        Self {
            ttl_ms: i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX),
            used: RwLock::default(),
        }
    }

    /// Issues a token for a user.
    pub fn assign(&self, user: &str, rules: &Rules, now_ms: i64) -> String {
        sign(user, rules, &rules.secret, now_ms)
    }

    /// Returns the user of a valid token and records the use.
    pub fn user(&self, token: &str, rules: &Rules, now_ms: i64) -> Option<Name> {
        // A recent token that was verified under the same rules needs no signature check.
        let mut last_ms = i64::MIN;
        {
            let remembered = self.used.read();
            let recent = remembered.recent.get(token);
            if let Some(used) = recent.or_else(|| remembered.older.get(token)) {
                last_ms = used.last_ms.load(Ordering::Relaxed);
                let is_alive = now_ms.saturating_sub(last_ms) < self.ttl_ms;
                if recent.is_some() && used.state == rules.state && is_alive {
                    used.last_ms.fetch_max(now_ms, Ordering::Relaxed);
                    return Some(used.user.clone());
                }
            }
        }

        // The token expires one TTL after its last known use, or else after it was issued.
        let (user, issued_ms) = read(token, rules, &rules.secret)?;
        if now_ms.saturating_sub(issued_ms.max(last_ms)) >= self.ttl_ms {
            return None;
        }

        let user = Name::from(user);
        self.remember(token, rules.state, &user, now_ms);
        Some(user)
    }

    fn remember(&self, token: &str, state: AuthState, user: &Name, now_ms: i64) {
        let used = Used {
            user: user.clone(),
            state,
            last_ms: now_ms.into(),
        };
        let mut remembered = self.used.write();
        if remembered.recent.len() >= REMEMBERED_MAX / 2 {
            remembered.older = std::mem::take(&mut remembered.recent);
        }
        remembered.recent.insert(token.to_owned(), used);
    }
}

/// Returns a token that is signed with `secret` and the user's password hash. Its form is
/// `BODY.SIGNATURE` in base64, where the body is the issue time, a nonce and the user's name.
pub(super) fn sign(user: &str, rules: &Rules, secret: &[u8], now_ms: i64) -> String {
    let nonce = rand::random::<[u8; NONCE_BYTES]>();
    let body = [&now_ms.to_be_bytes()[..], &nonce, user.as_bytes()].concat();

    let password = rules.users.get(user).map(|user| user.password.clone());
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
    let signature = hmac::sign(&key, &bytes_to_sign(&body, &password.unwrap_or_default()));

    let encode = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
    format!("{}.{}", encode(&body), encode(signature.as_ref()))
}

/// Returns the bytes to sign. The length prefix makes the boundary between name and hash
/// unambiguous.
fn bytes_to_sign(body: &[u8], password: &[u8]) -> Vec<u8> {
    [&body.len().to_be_bytes(), body, password].concat()
}

/// Returns a token's user and issue time if its signature is valid.
pub(super) fn read(token: &str, rules: &Rules, secret: &[u8]) -> Option<(String, i64)> {
    if secret.is_empty() {
        return None;
    }

    let (body, signature) = token.split_once('.')?;
    let body = URL_SAFE_NO_PAD.decode(body).ok()?;
    let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
    let (time, nonce_and_user) = body.split_first_chunk::<TIME_BYTES>()?;
    let user = std::str::from_utf8(nonce_and_user.get(NONCE_BYTES..)?).ok()?;

    let User { password, .. } = &**rules.users.get(user)?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
    hmac::verify(&key, &bytes_to_sign(&body, password), &signature).ok()?;
    Some((user.to_owned(), i64::from_be_bytes(*time)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use std::sync::Arc;

    const TTL_MS: i64 = 1000;

    #[test]
    fn active_token_survives_many_other_logins() {
        let mut rules = Rules::default();
        rules.users.insert("alice".to_owned(), Arc::default());
        rules.secret = Bytes::from_static(b"secret");
        let tokens = Simple::new(Duration::from_millis(TTL_MS as u64));
        let others = |round: i64, count: usize| {
            for number in 0..count {
                let token = format!("{round}/{number}");
                tokens.remember(&token, rules.state, &"other".into(), 0);
            }
        };
        others(0, REMEMBERED_MAX);
        let token = tokens.assign("alice", &rules, 0);
        for round in 1..3 {
            let used = tokens.user(&token, &rules, round * (TTL_MS - 1));
            assert_eq!(used.as_deref(), Some("alice"), "{round}");
            others(round, REMEMBERED_MAX / 2);
        }
        assert_eq!(tokens.user(&token, &rules, 3 * TTL_MS), None);
        let remembered = tokens.used.read();
        assert!(remembered.recent.len() + remembered.older.len() <= REMEMBERED_MAX);
    }
}
