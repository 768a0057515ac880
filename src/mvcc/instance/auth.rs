//! Authentication and authorization of callers, and the user and role API.
//!
//! An `Instance` is a handle that acts for one *caller*. `admit` turns credentials into such a
//! handle, and each operation checks the handle's caller against the *rules*: the users, roles and
//! permissions at one auth revision. An invalid token yields the caller `Stranger`, which is
//! rejected when the handle is used. `Nobody` sent no credentials, and `Server` is exempt from
//! checks.
//!
//! The rules that a server *knows* are those of its published state, which may lag behind the
//! cluster. The *newest* rules take a linearizable read.

use super::{Inner, Instance, unexpected_response};
use crate::error::{Error, Result};
use crate::mvcc::auth::{Caller, Change, Credentials, Need, Passwords, Rules, has_role};
use crate::mvcc::keyspace::{AuthState, State};
use crate::mvcc::write::request::{Call, Request, Response};
use crate::pb::authpb::{Permission, permission::Type};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, View};
use bytes::Bytes;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The role that has all permissions implicitly.
const ROOT: &str = "root";
/// A user or role name is stored twice: in the key and in the record.
const NAME_COPIES: u64 = 2;
/// Interval between attempts to authenticate the creator of a watcher.
const AUTH_RETRY_PAUSE: Duration = Duration::from_millis(100);

impl Instance {
    /// Returns a handle to this instance that acts as the owner of `credentials`. While
    /// authentication is enabled, it is limited to that user's roles.
    ///
    /// # Errors
    ///
    /// Fails if the auth rules cannot be read. An invalid token is only reported when the handle is
    /// used.
    pub async fn admit(&self, credentials: &Credentials) -> Result<Self> {
        Ok(Self {
            inner: self.inner.clone(),
            caller: self.caller_of(credentials).await?,
            is_counted: false,
            is_for_operators: false,
            remote: None,
        })
    }

    /// Runs `read` as the owner of `credentials`.
    ///
    /// The caller is authenticated against the rules that this server knows, and the read then
    /// waits for the newest state. If the rules have changed by then, both steps are repeated once.
    ///
    /// # Errors
    ///
    /// Returns the error of [`admit`](Self::admit) or of `read`.
    pub async fn read_as<T, F>(
        &self,
        credentials: &Credentials,
        mut read: impl FnMut(Self) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        match read(self.admit(credentials).await?).await {
            // A JWT carries the auth revision it was issued at, so a stale one fails again.
            Err(Error::AuthOldRevision) => read(self.admit(credentials).await?).await,
            response => response,
        }
    }

    /// Returns a handle to this instance for an anonymous caller, who has access only while
    /// authentication is disabled.
    pub fn anonymous(&self) -> Self {
        let caller = if self.is_for_operators {
            Caller::Server
        } else {
            Caller::Nobody
        };
        self.acting_as(caller)
    }

    /// Returns a handle whose callers are exempt from the instance's roles and rate limits.
    pub(crate) fn for_operators(&self) -> Self {
        Self {
            is_for_operators: true,
            ..self.acting_as(Caller::Server)
        }
    }

    pub(crate) fn is_for_operators(&self) -> bool {
        self.is_for_operators
    }

    /// Returns a handle to this instance for a caller that has already been authenticated.
    pub(crate) fn acting_as(&self, caller: Caller) -> Self {
        Self {
            inner: self.inner.clone(),
            caller,
            is_counted: false,
            is_for_operators: false,
            remote: None,
        }
    }

    /// Returns a handle for a long-running request, whose caller stays authenticated even if the
    /// token becomes invalid.
    ///
    /// Permissions are still checked. Operations on the handle are part of the original request and
    /// are not rate-limited again, because a rejection would cost the caller its position in a lock
    /// or election queue.
    pub fn long_lived(&self) -> Self {
        let mut handle = self.clone();
        handle.is_counted = true;
        if let Caller::User { revision, .. } = &mut handle.caller {
            // A caller that was authenticated at an older auth revision is rejected. No revision is
            // newer than this one, so later changes to users and roles do not have that effect.
            *revision = u64::MAX;
        }
        handle
    }

    /// Returns the caller that `credentials` identify.
    async fn caller_of(&self, credentials: &Credentials) -> Result<Caller> {
        if self.is_for_operators {
            return Ok(Caller::Server);
        }
        if !self.state().auth.enabled {
            return Ok(Caller::Nobody);
        }

        // Box the slow path, or its state would enlarge the future of every call.
        Box::pin(self.identify_caller(credentials)).await
    }

    /// Identifies the caller while authentication is enabled.
    async fn identify_caller(&self, credentials: &Credentials) -> Result<Caller> {
        if let Some(token) = credentials.unconfirmed_token() {
            return self.confirm_login(token).await;
        }

        self.catch_up().await?;
        let rules = self.rules().await?;
        let Inner {
            tokens,
            publisher,
            read_index,
            ..
        } = &*self.inner;

        let Some(token) = &credentials.token else {
            let user = |name: &Arc<str>| Caller::User {
                name: name.clone(),
                revision: rules.state.revision,
            };
            return Ok(credentials.certified.as_ref().map_or(Caller::Nobody, user));
        };
        if let Some(caller) = tokens.caller(token, &rules, publisher.clock.now_ms()) {
            return Ok(caller);
        }

        // The token may be newer than the rules that this server knows, for example if another
        // server has just issued it. So it is checked against the newest rules before it is called
        // invalid.
        read_index.newest().await?;
        let rules = self.rules().await?;
        let caller = tokens.caller(token, &rules, publisher.clock.now_ms());
        Ok(caller.unwrap_or(Caller::Stranger))
    }

    /// Rejects an invalid token. This check comes before all others.
    pub(super) fn check_token(&self) -> Result<()> {
        match self.caller {
            Caller::Stranger => Err(Error::InvalidAuthToken),
            _ => Ok(()),
        }
    }

    /// Rejects an unauthenticated caller.
    pub(super) async fn check_known(&self) -> Result<()> {
        match self.rules_unless_exempt(&self.caller).await? {
            Some(rules) => rules.check_known(&self.caller),
            None => Ok(()),
        }
    }

    /// Rejects a caller without the root role.
    pub(super) async fn check_admin(&self) -> Result<()> {
        match self.rules_unless_exempt(&self.caller).await? {
            Some(rules) => rules.check_admin(&self.caller),
            None => Ok(()),
        }
    }

    /// Rejects a caller that may not change server-wide state.
    pub(crate) async fn check_operator(&self) -> Result<()> {
        if !self.inner.policy.manages_server && self.caller != Caller::Server {
            return Err(Error::TenantDenied);
        }
        self.check_admin().await
    }

    /// Returns the latest rules that this server knows, or `None` if the caller is unrestricted.
    async fn rules_unless_exempt(&self, caller: &Caller) -> Result<Option<Arc<Rules>>> {
        if is_unrestricted(caller, self.inner.publisher.state().auth) {
            return Ok(None);
        }
        self.rules().await.map(Some)
    }

    /// Returns the latest rules that this server knows.
    pub(super) async fn rules(&self) -> Result<Arc<Rules>> {
        let publisher = &self.inner.publisher;
        if let Some(rules) = publisher.rules.get(publisher.state().auth) {
            return Ok(rules);
        }
        // A Raft member's local data is just as recent, and can be read without a quorum.
        let consistency = if self.inner.store.member().is_some() {
            Consistency::Serializable
        } else {
            Consistency::Linearizable
        };
        let (view, state) = self.view(consistency).await?;
        publisher
            .rules
            .load(state.auth, &view, &self.inner.layout)
            .await
    }

    /// Returns the rules at the state of a view, or `None` if the caller is unrestricted.
    pub(super) async fn rules_at(&self, view: &View, state: &State) -> Result<Option<Arc<Rules>>> {
        if is_unrestricted(&self.caller, state.auth) {
            return Ok(None);
        }
        let rules = &self.inner.publisher.rules;
        let rules = rules.load(state.auth, view, &self.inner.layout).await?;
        Ok(Some(rules))
    }

    /// Checks that the caller may read a range under the rules at `state`. Returns `false` if those
    /// rules are not cached.
    pub(super) fn may_read(&self, state: AuthState, request: &RangeRequest) -> Result<bool> {
        if is_unrestricted(&self.caller, state) {
            return Ok(true);
        }
        let Some(rules) = self.inner.publisher.rules.get(state) else {
            return Ok(false);
        };
        rules.check(&self.caller, Need::Read, &request.key, &request.range_end)?;
        Ok(true)
    }

    /// Rejects a watcher on keys that the caller may not read. Waits while new watchers are
    /// rate-limited.
    pub(super) async fn may_watch(
        &self,
        credentials: &Credentials,
        request: &WatchRequest,
    ) -> Result<()> {
        let Some(RequestUnion::CreateRequest(create)) = &request.request_union else {
            return Ok(());
        };
        self.wait_to_watch().await;

        // An empty key stands for the smallest possible key.
        let smallest_key = Bytes::from_static(&[0]);
        let key = if create.key.is_empty() {
            &smallest_key
        } else {
            &create.key
        };

        let check = async || match self.identify_with_retry(credentials).await {
            (caller, Some(rules)) => rules.check(&caller, Need::Read, key, &create.range_end),
            (_, None) => Ok(()),
        };
        match check().await {
            // The rules may have changed after the caller was authenticated.
            Err(Error::AuthOldRevision) => check().await,
            response => response,
        }
    }

    /// Returns the owner of `credentials` and the rules that apply. Store errors are retried for as
    /// long as the stream lasts, because clients treat a rejection as the end of the watch.
    async fn identify_with_retry(&self, credentials: &Credentials) -> (Caller, Option<Arc<Rules>>) {
        loop {
            let identify = async {
                let caller = self.caller_of(credentials).await?;
                let rules = self.rules_unless_exempt(&caller).await?;
                Ok::<_, Error>((caller, rules))
            };
            match identify.await {
                Ok(caller_and_rules) => return caller_and_rules,
                Err(error) => {
                    tracing::debug!(%error, "could not authenticate a watch request; retrying")
                }
            }
            sleep(AUTH_RETRY_PAUSE).await;
        }
    }

    /// Changes users or roles, or enables or disables authentication. Returns the response header.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, the change is invalid, a limit is exceeded or the
    /// commit fails.
    pub async fn change_auth(&self, change: Change) -> Result<ResponseHeader> {
        let audit_entry = self.entry_of_change(&change);
        let result = self.submit_change(change).await;
        if let Some(mut audit_entry) = audit_entry {
            audit_entry.finish_change(&result);
        }
        result
    }

    async fn submit_change(&self, mut change: Change) -> Result<ResponseHeader> {
        let added_bytes = added_bytes(&change);
        self.check_rate(added_bytes)?;

        if self.standby().is_some() {
            // The source needs the password, not its hash.
            let call = Call::new(self.caller.clone(), Request::Auth(change.clone()));
            if let Some(Response::Auth(revision)) = self.write_to_source(&call).await? {
                return Ok(self.header_at(revision));
            }
        }

        if self.inner.policy.limits_auth_growth && added_bytes > 0 {
            let _reservation = self
                .inner
                .sequencer
                .reserve_backlog_bytes(added_bytes as usize)?;
            self.check_space(added_bytes).await?;
        }

        self.replace_password_with_hash(&mut change).await?;

        match self.submit(Request::Auth(change)).await? {
            Response::Auth(revision) => {
                // The leader may have applied the change, and it reports only key changes to this
                // server. So the size estimate has to be updated here.
                self.inner.publisher.size.add(NAME_COPIES * added_bytes);
                Ok(self.header_at(revision))
            }
            other => unexpected_response(&other),
        }
    }

    /// Removes the plaintext password from a change that has one, and sets its hash instead.
    async fn replace_password_with_hash(&self, change: &mut Change) -> Result<()> {
        match change {
            Change::UserAdd(add) => {
                let password = std::mem::take(&mut add.password);
                add.hashed_password.clear();
                if !add.options.is_some_and(|options| options.no_password) {
                    add.hashed_password = self.hash_password(&add.name, password).await?;
                }
            }
            Change::UserChangePassword(change) => {
                let password = std::mem::take(&mut change.password);
                if !password.is_empty() {
                    change.hashed_password = self.hash_password(&change.name, password).await?;
                } else if !self.inner.policy.accepts_password_hashes
                    && !change.hashed_password.is_empty()
                {
                    return Err(Error::PermissionDenied);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Hashes a password. Permissions are checked first, because hashing is expensive.
    async fn hash_password(&self, user: &str, password: String) -> Result<String> {
        let passwords = &self.inner.passwords;
        // As in etcd, an invalid password is reported even to unauthorized callers.
        passwords.check(&password)?;

        // `newest_rules` would apply the rate limit again, which the enclosing change has already
        // passed. So only its token check is repeated here.
        self.check_token()?;
        let (_, rules) = self.newest_rules_unchecked().await?;
        rules.check_admin(&self.caller)?;
        passwords.hash(user, password).await
    }

    /// Returns whether authentication is enabled, and the auth revision.
    ///
    /// # Errors
    ///
    /// Fails if the token is invalid, the rate limit is exceeded or the store cannot be read.
    pub async fn auth_status(&self) -> Result<AuthStatusResponse> {
        let (header, rules) = self.newest_rules().await?;
        Ok(AuthStatusResponse {
            header: Some(header),
            enabled: rules.state.enabled,
            auth_revision: rules.state.revision,
        })
    }

    /// Turns authentication on, and makes `password` that of the user root. Other servers may be
    /// doing the same.
    pub(crate) async fn require_root_password(&self, password: &str) -> Result<()> {
        let name = ROOT.to_owned();
        let password = password.to_owned();
        let (_, rules) = self.newest_rules_unchecked().await?;

        let mut changes = Vec::new();
        match rules.users.get(ROOT) {
            None => changes.push(Change::UserAdd(AuthUserAddRequest {
                name: name.clone(),
                password,
                ..AuthUserAddRequest::default()
            })),
            Some(user) if user.options.is_some_and(|options| options.no_password) => {
                return Err(Error::NoPasswordUser);
            }
            Some(user) => {
                let truncated = Passwords::truncate(password.clone());
                let stored_hash = user.password.clone();
                // Change the password only if it differs, because a change ends the sessions of all
                // of root's clients.
                let passwords = &self.inner.passwords;
                let is_unchanged = passwords.verify(ROOT, truncated, stored_hash).await?;
                if !is_unchanged {
                    let request = AuthUserChangePasswordRequest {
                        name: name.clone(),
                        password,
                        ..AuthUserChangePasswordRequest::default()
                    };
                    changes.push(Change::UserChangePassword(request));
                }
            }
        }

        if !rules.state.enabled {
            changes.extend([
                Change::RoleAdd(AuthRoleAddRequest { name: name.clone() }),
                Change::UserGrantRole(AuthUserGrantRoleRequest {
                    user: name.clone(),
                    role: name,
                }),
                Change::Enable(AuthEnableRequest {}),
            ]);
        }

        for change in changes {
            // A user or role that exists already is fine: another server may have just added it.
            match self.change_auth(change).await {
                Ok(_) | Err(Error::UserExists | Error::RoleExists) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Returns each user with each of its roles, as this server knows them.
    pub(crate) async fn grants(&self) -> Result<HashSet<(String, String)>> {
        let rules = self.rules().await?;
        let users = rules.users.iter();
        Ok(users
            .flat_map(|(name, user)| user.roles.iter().map(|role| (name.clone(), role.clone())))
            .collect())
    }

    /// Returns a user's roles.
    ///
    /// # Errors
    ///
    /// Fails if the caller is neither that user nor root, or the user does not exist.
    pub async fn user(&self, request: AuthUserGetRequest) -> Result<AuthUserGetResponse> {
        let (header, rules) = self.newest_rules().await?;
        if self.caller.name() != request.name {
            rules.check_admin(&self.caller)?;
        }
        let user = rules.users.get(&request.name).ok_or(Error::UserNotFound)?;
        Ok(AuthUserGetResponse {
            header: Some(header),
            roles: user.roles.clone(),
        })
    }

    /// Returns the names of all users.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks the root role or the store cannot be read.
    pub async fn users(&self) -> Result<AuthUserListResponse> {
        let (header, rules) = self.newest_rules().await?;
        rules.check_admin(&self.caller)?;
        Ok(AuthUserListResponse {
            header: Some(header),
            users: rules.users.keys().cloned().collect(),
        })
    }

    /// Returns a role's permissions.
    ///
    /// # Errors
    ///
    /// Fails if the caller has neither that role nor the root role, or the role does not exist.
    pub async fn role(&self, request: AuthRoleGetRequest) -> Result<AuthRoleGetResponse> {
        let (header, rules) = self.newest_rules().await?;
        let caller = rules.users.get(self.caller.name());
        if !caller.is_some_and(|user| has_role(user, &request.role)) {
            rules.check_admin(&self.caller)?;
        }

        let role = rules.roles.get(&request.role).ok_or(Error::RoleNotFound)?;
        let everything = || Permission {
            perm_type: Type::Readwrite.into(),
            key: Bytes::new(),
            range_end: Bytes::from_static(&[0]),
        };
        Ok(AuthRoleGetResponse {
            header: Some(header),
            perm: match request.role.as_str() {
                ROOT => vec![everything()],
                _ => role.key_permission.clone(),
            },
        })
    }

    /// Returns the names of all roles.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks the root role or the store cannot be read.
    pub async fn roles(&self) -> Result<AuthRoleListResponse> {
        let (header, rules) = self.newest_rules().await?;
        rules.check_admin(&self.caller)?;
        Ok(AuthRoleListResponse {
            header: Some(header),
            roles: rules.roles.keys().cloned().collect(),
        })
    }

    /// Checks the rate limit and the token, then reads the rules linearizably. Also returns a
    /// response header.
    async fn newest_rules(&self) -> Result<(ResponseHeader, Arc<Rules>)> {
        self.check_rate(0)?;
        self.check_token()?;
        if self.proxy().is_some() {
            self.wait_for_source(Consistency::Linearizable).await?;
        }
        self.newest_rules_unchecked().await
    }

    /// Like [`newest_rules`](Self::newest_rules), but without the checks.
    pub(super) async fn newest_rules_unchecked(&self) -> Result<(ResponseHeader, Arc<Rules>)> {
        let state = self.inner.read_index.newest().await?;
        Ok((self.header_at(state.revision), self.rules().await?))
    }
}

/// Returns the bytes that a change adds to users and roles, or 0 if it only removes or replaces
/// data.
fn added_bytes(change: &Change) -> u64 {
    match change {
        Change::UserAdd(_)
        | Change::UserGrantRole(_)
        | Change::RoleAdd(_)
        | Change::RoleGrantPermission(_) => change.encoded_len() as u64,
        _ => 0,
    }
}

/// Returns whether the caller is exempt from permission checks at `state`.
fn is_unrestricted(caller: &Caller, state: AuthState) -> bool {
    !state.enabled || *caller == Caller::Server
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::tests::auth::{log_in, open, set_up};
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::Rates;
    use futures_util::{StreamExt, stream};
    use std::pin::pin;

    /// The wall clocks of two servers can differ by more than the token TTL, and either can be
    /// stepped.
    #[tokio::test]
    async fn token_expires_by_keyspace_clock() {
        /// The TTL of an unused token.
        const TTL_MS: i64 = 300_000;
        let server = open(&Memory::new(), "one", true).await;
        let instance = &server.instance;
        set_up(instance).await;
        let is_good = async |login: &Credentials| {
            let admitted = instance.admit(login).await.unwrap();
            admitted.check_token().is_ok()
        };
        let first = log_in(instance, "alice", "alice").await.unwrap();
        let clock = &instance.inner.publisher.clock;
        let now_ms = clock.now_ms();
        clock.synchronize(now_ms + TTL_MS, now_ms, now_ms);
        let second = log_in(instance, "alice", "alice").await.unwrap();
        assert!(!is_good(&first).await);
        assert!(is_good(&second).await);
        instance.close().await;
    }

    /// A server can authenticate a caller before it sees an auth change that another server has
    /// acknowledged.
    #[tokio::test]
    async fn read_is_retried_after_auth_rules_change() {
        let server = open(&Memory::new(), "one", true).await;
        let instance = &server.instance;
        set_up(instance).await;
        let certified = Credentials {
            token: None,
            certified: Some("alice".into()),
        };
        let logged_in = log_in(instance, "alice", "alice").await.unwrap();
        for (role, credentials) in [("first", certified), ("second", logged_in)] {
            let mut change = Some(Change::RoleAdd(AuthRoleAddRequest {
                name: role.to_owned(),
            }));
            let reading = instance.read_as(&credentials, |alice| {
                let change = change.take();
                async move {
                    if let Some(change) = change {
                        instance.change_auth(change).await?;
                    }
                    let get = RangeRequest {
                        key: "a".into(),
                        ..RangeRequest::default()
                    };
                    alice.range(get).await
                }
            });
            assert_eq!(reading.await.unwrap().count, 0);
        }
        instance.close().await;
    }

    /// Clients treat a rejection as the end of the watch, so a brief store outage must not cause
    /// one.
    #[tokio::test(start_paused = true)]
    async fn watch_waits_until_caller_can_be_authenticated() {
        let memory = Memory::shared();
        let one = open(&memory, "one", true).await;
        set_up(&one.instance).await;
        let alice = log_in(&one.instance, "alice", "alice").await.unwrap();
        // This server has not loaded the auth rules yet.
        let other = open(&memory, "other", false).await;
        other.store.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: "a".into(),
            ..WatchCreateRequest::default()
        });
        let create = WatchRequest {
            request_union: Some(create),
        };
        let responses = other.instance.watch(Some(alice), stream::iter([create]));
        let mut responses = pin!(responses);
        let coming_back = async {
            sleep(2 * AUTH_RETRY_PAUSE).await;
            other.store.set_rates(Rates::default());
        };
        let (response, ()) = tokio::join!(responses.next(), coming_back);
        let response = response.unwrap().unwrap().into_response().unwrap();
        assert!(response.created && !response.canceled, "{response:?}");
        one.instance.close().await;
        other.instance.close().await;
    }
}
