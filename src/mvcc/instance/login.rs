//! Logins with a password.
//!
//! An ordinary login checks the password against the newest users, and so needs a quorum. But an
//! operator needs a member's status and a snapshot most when the quorum is lost. A member without a
//! leader therefore also accepts an *unconfirmed* login, by its own copy of the users.
//!
//! That copy may be outdated, so an unconfirmed login gives only the status and a snapshot, and
//! only while the member has no leader. Every other use of its token first checks the user and the
//! password against the newest users, as an ordinary login would have done.

use super::{ELECTION_GRACE, Inner, Instance};
use crate::error::{Error, Result};
use crate::mvcc::auth::{Caller, Credentials, Passwords, Rules, unconfirmed};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::lookup;
use crate::pb::etcdserverpb::{AuthenticateRequest, AuthenticateResponse};
use crate::store::{Leadership, View};
use tokio::time::timeout;

impl Instance {
    /// Verifies a user's password and issues a token. Any token sent with the request is ignored.
    ///
    /// # Errors
    ///
    /// Fails if authentication is disabled, the user name or password is wrong, or the user has no
    /// password.
    pub async fn authenticate(&self, request: AuthenticateRequest) -> Result<AuthenticateResponse> {
        self.check_rate(0)?;

        // Drop the part of the password that bcrypt ignores before waiting for anything.
        let password = Passwords::truncate(request.password);
        self.log_in_with_quorum(&request.name, password).await
    }

    /// Like [`authenticate`](Self::authenticate), but a member without a leader makes an
    /// unconfirmed login. Its token is valid only on this server.
    pub(crate) async fn authenticate_even_without_leader(
        &self,
        request: AuthenticateRequest,
    ) -> Result<AuthenticateResponse> {
        self.check_rate(0)?;
        let password = Passwords::truncate(request.password);

        // If the member's own copy does not accept the login, the user or the password may just be
        // newer than that copy. So the login is not refused, but continues as an ordinary one.
        if self.stays_without_leader().await
            && let Some(token) = self.log_in_by_own_copy(&request.name, &password).await?
        {
            return Ok(AuthenticateResponse {
                header: Some(self.header()),
                token,
            });
        }

        self.log_in_with_quorum(&request.name, password).await
    }

    /// Fails unless the user has this password, whether or not authentication is enabled. The
    /// response has no token.
    pub(crate) async fn check_password(
        &self,
        request: AuthenticateRequest,
    ) -> Result<AuthenticateResponse> {
        self.check_rate(0)?;
        let password = Passwords::truncate(request.password);
        let (header, rules) = self.newest_rules_unchecked().await?;
        let user = rules.users.get(request.name.as_str());
        let hash = user.ok_or(Error::AuthFailed)?.password.clone();

        let is_correct = self.inner.passwords.verify(&request.name, password, hash);
        if !is_correct.await? {
            return Err(Error::AuthFailed);
        }
        Ok(AuthenticateResponse {
            header: Some(header),
            token: String::new(),
        })
    }

    async fn log_in_with_quorum(
        &self,
        name: &str,
        password: Vec<u8>,
    ) -> Result<AuthenticateResponse> {
        if self.is_leaderless() {
            return Err(self.leaderless_error());
        }

        let Inner {
            passwords,
            tokens,
            publisher,
            ..
        } = &*self.inner;
        // The loop usually runs twice: once to verify the password, and once to issue the token.
        // Verification is slow, so the rules may change meanwhile, and a JWT issued under outdated
        // rules would be rejected. The second round therefore reads them again. It repeats the
        // verification only if the password has changed.
        let mut verified_hash = None;
        loop {
            let (header, rules) = self.newest_rules_unchecked().await?;
            if !rules.state.enabled {
                return Err(Error::AuthNotEnabled);
            }
            let user = rules.users.get(name).ok_or(Error::AuthFailed)?;
            if user.options.is_some_and(|options| options.no_password) {
                return Err(Error::NoPasswordUser);
            }

            let hash = user.password.clone();
            if verified_hash.as_ref() == Some(&hash) {
                return Ok(AuthenticateResponse {
                    header: Some(header),
                    token: tokens.assign(name, &rules, publisher.clock.now_ms())?,
                });
            }

            let is_correct = passwords.verify(name, password.clone(), hash.clone());
            if !is_correct.await? {
                return Err(Error::AuthFailed);
            }

            verified_hash = Some(hash);
        }
    }

    /// Returns an unconfirmed token if this member's copy has the user with that password.
    async fn log_in_by_own_copy(&self, name: &str, password: &[u8]) -> Result<Option<String>> {
        let Ok(rules) = self.rules().await else {
            return Ok(None);
        };
        let Some(user) = rules.users.get(name) else {
            return Ok(None);
        };
        let has_no_password = user.options.is_some_and(|options| options.no_password);
        if !rules.state.enabled || has_no_password || !self.inner.tokens.can_assign() {
            return Ok(None);
        }

        let passwords = &self.inner.passwords;
        let is_correct = passwords.verify(name, password.to_owned(), user.password.clone());
        if !is_correct.await? {
            return Ok(None);
        }
        Ok(Some(unconfirmed::assign(name, &rules, now_ms())))
    }

    /// Like [`admit`](Self::admit), for the calls that make up a member's status and for its
    /// snapshot. Only these accept an unconfirmed login without a quorum.
    pub(crate) async fn admit_even_without_leader(
        &self,
        credentials: &Credentials,
    ) -> Result<Self> {
        if let Some(token) = credentials.unconfirmed_token()
            && self.knows_no_leader()
            && !self.is_for_operators
        {
            let rules = self.rules().await?;
            if rules.state.enabled {
                return Ok(self.acting_as(owner_of(token, &rules)));
            }
        }
        self.admit(credentials).await
    }

    /// Identifies the owner of an unconfirmed token by the newest users.
    pub(super) async fn confirm_login(&self, token: &str) -> Result<Caller> {
        if self.is_leaderless() {
            return Err(self.leaderless_error());
        }
        if self.is_cut_off() {
            return Err(Error::NoLeader);
        }

        let (_, rules) = self.newest_rules_unchecked().await?;
        Ok(owner_of(token, &rules))
    }

    /// Fails if `credentials` are those of an unconfirmed login, and the users in `view` do not
    /// make its owner an administrator.
    ///
    /// A snapshot calls this once it has chosen its state. While it waited, the member may have
    /// found a leader and received data that the user must not read.
    pub(super) async fn check_unconfirmed_login_at(
        &self,
        view: &View,
        credentials: &Credentials,
    ) -> Result<()> {
        let Some(token) = credentials.unconfirmed_token() else {
            return Ok(());
        };

        let layout = &self.inner.layout;
        let state = lookup::state(view, layout).await?;
        let rules = Rules::load(view, layout, state.auth).await?;
        rules.check_admin(&owner_of(token, &rules))
    }

    /// Returns whether this member has no leader, and no election gives it one soon.
    ///
    /// An ordinary token is worth that wait, because every member accepts it.
    async fn stays_without_leader(&self) -> bool {
        if !self.knows_no_leader() {
            return false;
        }
        if self.is_leaderless() || self.inner.store.is_cut_off() {
            return true;
        }

        let mut leadership = self.leadership();
        let elected = leadership.wait_for(Leadership::is_known);
        timeout(ELECTION_GRACE, elected).await.is_err()
    }

    fn knows_no_leader(&self) -> bool {
        self.inner.store.leaderless_copy().is_some()
    }
}

/// Returns the user of an unconfirmed token, or `Stranger` if the token is invalid under `rules`.
fn owner_of(token: &str, rules: &Rules) -> Caller {
    match unconfirmed::user(token, rules, now_ms()) {
        Some(name) => Caller::User {
            name,
            revision: rules.state.revision,
        },
        None => Caller::Stranger,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::auth::Change;
    use crate::mvcc::tests::auth::{open, set_up};
    use crate::pb::etcdserverpb::AuthUserChangePasswordRequest;
    use crate::store::memory::Memory;

    #[tokio::test]
    async fn snapshot_checks_an_unconfirmed_login_against_its_own_state() {
        let server = open(&Memory::new(), "one", true).await;
        let instance = &server.instance;
        set_up(instance).await;
        let token = unconfirmed::assign("root", &instance.rules().await.unwrap(), now_ms());
        let credentials = Credentials {
            token: Some(token.into()),
            certified: None,
        };
        let root = instance.admit(&credentials).await.unwrap();
        let snapshot_error = async || {
            let started = root.stream_snapshot("3.7.0".into(), &credentials).await;
            started.err()
        };
        assert_eq!(snapshot_error().await, None);

        // The password changes after the caller was admitted, as it can while a snapshot waits.
        let change = Change::UserChangePassword(AuthUserChangePasswordRequest {
            name: "root".to_owned(),
            password: "new".to_owned(),
            ..AuthUserChangePasswordRequest::default()
        });
        instance.change_auth(change).await.unwrap();
        assert_eq!(snapshot_error().await, Some(Error::InvalidAuthToken));
        instance.close().await;
    }
}
