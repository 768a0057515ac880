//! The tokens of logins that no quorum has confirmed, because the member had no leader.
//!
//! Such a member may not know that the user was deleted or has a new password. Its token must
//! therefore never pass for an ordinary one, on any member or in any version. It is signed like a
//! simple token, but with a key that only this process has.

use super::Name;
use super::simple::{read, sign};
use crate::mvcc::auth::Rules;
use std::sync::LazyLock;

const PREFIX: &str = "unconfirmed.";

/// How long a token is valid. Using it does not extend that time, because each use costs a round
/// trip to a quorum, which the client saves by logging in again.
const TTL_MS: i64 = 300_000;

/// The key belongs to the process and not to an instance, because a member opens its instance again
/// when it finds a leader.
static PROCESS_SECRET: LazyLock<[u8; 32]> = LazyLock::new(rand::random);

/// Returns whether `token` claims to be of this kind. It may still be invalid.
pub(crate) fn is_unconfirmed(token: &str) -> bool {
    token.starts_with(PREFIX)
}

/// Issues a token for a user whose password matches the one in `rules`.
pub(crate) fn assign(user: &str, rules: &Rules, now_ms: i64) -> String {
    format!("{PREFIX}{}", sign(user, rules, &secret(rules), now_ms))
}

/// Returns the user of a token that has not expired, if `rules` still have that user and password.
pub(crate) fn user(token: &str, rules: &Rules, now_ms: i64) -> Option<Name> {
    let (user, issued_ms) = read(token.strip_prefix(PREFIX)?, rules, &secret(rules))?;
    if now_ms.saturating_sub(issued_ms) >= TTL_MS {
        return None;
    }
    Some(user.into())
}

fn secret(rules: &Rules) -> Vec<u8> {
    [&PROCESS_SECRET[..], &rules.secret].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::auth::{TokenOptions, Tokens};
    use crate::pb::authpb::User;
    use std::sync::Arc;

    fn rules_with_password(hash: &'static str) -> Rules {
        let alice = User {
            password: hash.into(),
            ..User::default()
        };
        let mut rules = Rules::default();
        rules.secret = "secret".into();
        rules.users.insert("alice".to_owned(), Arc::new(alice));
        rules
    }

    #[test]
    fn token_ends_with_its_time_its_password_or_its_user() {
        let rules = rules_with_password("old");
        let token = assign("alice", &rules, 0);

        assert_eq!(user(&token, &rules, TTL_MS - 1), Some("alice".into()));
        assert_eq!(user(&token, &rules, TTL_MS), None);
        assert_eq!(user(&token, &rules_with_password("new"), 0), None);
        assert_eq!(user(&token, &Rules::default(), 0), None);
    }

    #[test]
    fn token_is_no_ordinary_one_even_without_its_prefix() {
        let rules = rules_with_password("old");
        let token = assign("alice", &rules, 0);
        let ordinary = Tokens::new(&TokenOptions::default(), "default", None);

        assert_eq!(ordinary.caller(&token, &rules, 0), None);
        assert_eq!(ordinary.caller(&token[PREFIX.len()..], &rules, 0), None);
    }
}
