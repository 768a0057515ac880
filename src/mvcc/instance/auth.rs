//! Who calls, and what that allows: users, roles, logins.

use super::{Inner, Instance, mismatched};
use crate::error::{Error, Result};
use crate::mvcc::auth::{Caller, Change, Credentials, Need, Passwords, Rules, has_role};
use crate::mvcc::keyspace::{AuthState, State};
use crate::mvcc::write::request::{Request, Response};
use crate::pb::authpb::{Permission, permission::Type};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::store::View;
use bytes::Bytes;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The role whose permissions are not written down.
const ROOT: &str = "root";
/// The name of a user or a role is in its key and in its record.
const NAME_COPIES: u64 = 2;
/// Time between two attempts to find out who asks for a watcher.
const RECOGNITION_PAUSE: Duration = Duration::from_millis(100);

impl Instance {
    /// The same instance for a caller who comes with these credentials: he may do there what his
    /// roles allow, as long as authentication is on.
    pub async fn admit(&self, credentials: &Credentials) -> Result<Self> {
        Ok(Self {
            inner: self.inner.clone(),
            caller: self.caller(credentials).await?,
            is_counted: false,
        })
    }

    /// Does a read for a caller who comes with these credentials.
    ///
    /// He is recognised by the rules that this server has heard of, and then the read waits for the newest state. If
    /// that has other rules, he is recognised anew, and the read is done once more.
    pub async fn read_as<T, F>(
        &self,
        credentials: &Credentials,
        mut read: impl FnMut(Self) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        match read(self.admit(credentials).await?).await {
            // A JSON web token says itself by which rules it was made, and is refused again.
            Err(Error::AuthOldRevision) => read(self.admit(credentials).await?).await,
            answer => answer,
        }
    }

    /// The same instance for a caller whom nobody asks, as long as authentication is off.
    pub fn unasked(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            caller: Caller::Nobody,
            is_counted: false,
        }
    }

    /// The same instance for a caller who was let in and stays: whatever becomes of his token, he is who he was.
    /// What he may do is judged as ever. What is asked for him is part of the request that he was let in with, and
    /// not counted again: a refusal would cost him his turn.
    pub fn lasting(&self) -> Self {
        let mut lasting = self.clone();
        lasting.is_counted = true;
        if let Caller::User { revision, .. } = &mut lasting.caller {
            // No rules are newer.
            *revision = u64::MAX;
        }
        lasting
    }

    async fn caller(&self, credentials: &Credentials) -> Result<Caller> {
        match self.state().auth.enabled {
            // In a box, or every call would be as large.
            true => Box::pin(self.named_caller(credentials)).await,
            false => Ok(Caller::Nobody),
        }
    }

    /// Who calls, where callers are asked.
    async fn named_caller(&self, credentials: &Credentials) -> Result<Caller> {
        self.catch_up().await?;
        let rules = self.rules().await?;
        let Inner {
            tokens,
            feed,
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
        if let Some(caller) = tokens.caller(token, &rules, feed.clock.now_ms()) {
            return Ok(caller);
        }
        // It may be newer than what this server has heard.
        read_index.newest().await?;
        let rules = self.rules().await?;
        let caller = tokens.caller(token, &rules, feed.clock.now_ms());
        Ok(caller.unwrap_or(Caller::Stranger))
    }

    /// Refuses a token that says nothing, before anything else is looked at.
    pub(super) fn check_token(&self) -> Result<()> {
        match self.caller {
            Caller::Stranger => Err(Error::InvalidAuthToken),
            _ => Ok(()),
        }
    }

    /// Refuses who has not said who he is.
    pub(super) async fn check_known(&self) -> Result<()> {
        match self.binding_rules(&self.caller).await? {
            Some(rules) => rules.check_known(&self.caller),
            None => Ok(()),
        }
    }

    /// Refuses who may not do everything.
    pub(super) async fn check_admin(&self) -> Result<()> {
        match self.binding_rules(&self.caller).await? {
            Some(rules) => rules.check_admin(&self.caller),
            None => Ok(()),
        }
    }

    /// Refuses who may not change what concerns the server as a whole.
    pub(super) async fn check_operator(&self) -> Result<()> {
        match self.inner.options.is_tenant && self.caller != Caller::Server {
            true => Err(Error::TenantDenied),
            false => self.check_admin().await,
        }
    }

    /// The rules as far as this server has heard; `None` where a caller may do everything.
    async fn binding_rules(&self, caller: &Caller) -> Result<Option<Arc<Rules>>> {
        match is_free(caller, self.inner.feed.state().auth) {
            true => Ok(None),
            false => self.rules().await.map(Some),
        }
    }

    /// The rules as far as this server has heard.
    async fn rules(&self) -> Result<Arc<Rules>> {
        let feed = &self.inner.feed;
        if let Some(rules) = feed.rules.get(feed.state().auth) {
            return Ok(rules);
        }
        // What a member of a group has itself is as new, and there without a quorum.
        let is_member = self.inner.store.member().is_some();
        let (view, state) = self.view(is_member).await?;
        feed.rules.load(state.auth, &view, &self.inner.layout).await
    }

    /// The rules at the state of a view; `None` where the caller may do everything.
    pub(super) async fn rules_at(&self, view: &View, state: &State) -> Result<Option<Arc<Rules>>> {
        if is_free(&self.caller, state.auth) {
            return Ok(None);
        }
        let rules = &self.inner.feed.rules;
        let rules = rules.load(state.auth, view, &self.inner.layout).await?;
        Ok(Some(rules))
    }

    /// Whether the caller may read a range by the rules at a state; `false` when these are not at
    /// hand.
    pub(super) fn may_read(&self, state: AuthState, request: &RangeRequest) -> Result<bool> {
        if is_free(&self.caller, state) {
            return Ok(true);
        }
        let Some(rules) = self.inner.feed.rules.get(state) else {
            return Ok(false);
        };
        rules.check(&self.caller, Need::Read, &request.key, &request.range_end)?;
        Ok(true)
    }

    /// Refuses a watcher of what whoever asks may not read; waits while there are too many new ones.
    pub(super) async fn may_watch(
        &self,
        credentials: &Credentials,
        request: &WatchRequest,
    ) -> Result<()> {
        let Some(RequestUnion::CreateRequest(create)) = &request.request_union else {
            return Ok(());
        };
        self.wait_to_watch().await;
        let first = Bytes::from_static(&[0]);
        let key = Some(&create.key).filter(|key| !key.is_empty());
        let key = key.unwrap_or(&first);
        let check = async || match self.recognised(credentials).await {
            (caller, Some(rules)) => rules.check(&caller, Need::Read, key, &create.range_end),
            (_, None) => Ok(()),
        };
        match check().await {
            // They may have changed after he was recognised.
            Err(Error::AuthOldRevision) => check().await,
            answer => answer,
        }
    }

    /// Who comes with these credentials, and the rules that bind him. While the store cannot say, it is asked again,
    /// for as long as the stream lasts: clients take a refusal for the end of their watcher.
    async fn recognised(&self, credentials: &Credentials) -> (Caller, Option<Arc<Rules>>) {
        loop {
            let known = async {
                let caller = self.caller(credentials).await?;
                let rules = self.binding_rules(&caller).await?;
                Ok::<_, Error>((caller, rules))
            };
            match known.await {
                Ok(known) => return known,
                Err(error) => tracing::debug!(%error, "a watcher waits until its client is known"),
            }
            sleep(RECOGNITION_PAUSE).await;
        }
    }

    /// Changes users, roles, or whether they matter; answers with a header.
    pub async fn change_auth(&self, mut change: Change) -> Result<ResponseHeader> {
        let added_bytes = added_bytes(&change);
        self.check_rate(added_bytes)?;
        // As in etcd, a full keyspace takes more users. Those of a tenant would be without a bound.
        if self.inner.options.is_tenant && added_bytes > 0 {
            let _place = self.inner.sequencer.hold_back_bytes(added_bytes as usize)?;
            self.check_space(added_bytes).await?;
        }
        match &mut change {
            Change::UserAdd(add) => {
                let password = std::mem::take(&mut add.password);
                add.hashed_password.clear();
                if !add.options.is_some_and(|options| options.no_password) {
                    add.hashed_password = self.hash_of(&add.name, password).await?;
                }
            }
            Change::UserChangePassword(change) => {
                let password = std::mem::take(&mut change.password);
                if !password.is_empty() {
                    change.hashed_password = self.hash_of(&change.name, password).await?;
                } else if self.inner.options.is_tenant && !change.hashed_password.is_empty() {
                    // As in etcd, who gives none may give the hash of one. That may take hours to compare, so no tenant may.
                    return Err(Error::PermissionDenied);
                }
            }
            _ => {}
        }
        match self.submit(Request::Auth(change)).await? {
            Response::Auth(revision) => {
                // It may have been done by another server, which tells this one of keys alone.
                self.inner.feed.size.add(NAME_COPIES * added_bytes);
                Ok(self.header_at(revision))
            }
            other => mismatched(&other),
        }
    }

    /// The hash of a password, for who may give it to a user: others are not worth the work.
    async fn hash_of(&self, user: &str, password: String) -> Result<String> {
        let passwords = &self.inner.passwords;
        // As in etcd, everybody is told that.
        passwords.check(&password)?;
        // The change that this is for has been counted.
        self.check_token()?;
        let (_, rules) = self.rules_for_all().await?;
        rules.check_admin(&self.caller)?;
        passwords.hash(user, password).await
    }

    /// Whether callers must say who they are.
    pub async fn auth_status(&self) -> Result<AuthStatusResponse> {
        let (header, rules) = self.newest_rules().await?;
        Ok(AuthStatusResponse {
            header: Some(header),
            enabled: rules.state.enabled,
            auth_revision: rules.state.revision,
        })
    }

    /// A token for who knows a user's password, whatever older one he shows.
    pub async fn authenticate(&self, request: AuthenticateRequest) -> Result<AuthenticateResponse> {
        self.check_rate(0)?;
        let AuthenticateRequest { name, password } = request;
        // The rest is given up before anything is waited for.
        let password = Passwords::counting(password);
        let Inner {
            passwords,
            tokens,
            feed,
            ..
        } = &*self.inner;
        let mut verified = None;
        loop {
            let (header, rules) = self.rules_for_all().await?;
            if !rules.state.enabled {
                return Err(Error::AuthNotEnabled);
            }
            let user = rules.users.get(&name).ok_or(Error::AuthFailed)?;
            if user.options.is_some_and(|options| options.no_password) {
                return Err(Error::NoPasswordUser);
            }
            let hash = user.password.clone();
            if verified.as_ref() == Some(&hash) {
                return Ok(AuthenticateResponse {
                    header: Some(header),
                    token: tokens.assign(&name, &rules, feed.clock.now_ms())?,
                });
            }
            let verifying = passwords.verify(&name, password.clone(), hash.clone());
            if !verifying.await? {
                return Err(Error::AuthFailed);
            }
            // That takes a while, and a JSON web token by older rules is refused. So they are read again, and the
            // password is compared once more only if the user was given another one meanwhile.
            verified = Some(hash);
        }
    }

    /// A user's roles, for himself and for who may do everything.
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

    /// The names of all users.
    pub async fn users(&self) -> Result<AuthUserListResponse> {
        let (header, rules) = self.newest_rules().await?;
        rules.check_admin(&self.caller)?;
        Ok(AuthUserListResponse {
            header: Some(header),
            users: rules.users.keys().cloned().collect(),
        })
    }

    /// A role's permissions, for who has it and for who may do everything.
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

    /// The names of all roles.
    pub async fn roles(&self) -> Result<AuthRoleListResponse> {
        let (header, rules) = self.newest_rules().await?;
        rules.check_admin(&self.caller)?;
        Ok(AuthRoleListResponse {
            header: Some(header),
            roles: rules.roles.keys().cloned().collect(),
        })
    }

    /// The rules that nobody can be ahead of, and a header for what they say.
    async fn newest_rules(&self) -> Result<(ResponseHeader, Arc<Rules>)> {
        self.check_rate(0)?;
        self.check_token()?;
        self.rules_for_all().await
    }

    /// The same, also for who shows a token that says nothing.
    async fn rules_for_all(&self) -> Result<(ResponseHeader, Arc<Rules>)> {
        let state = self.inner.read_index.newest().await?;
        Ok((self.header_at(state.revision), self.rules().await?))
    }
}

/// What a change adds to users and roles; nothing, if it takes something away or puts it in another's place.
fn added_bytes(change: &Change) -> u64 {
    match change {
        Change::UserAdd(_)
        | Change::UserGrantRole(_)
        | Change::RoleAdd(_)
        | Change::RoleGrantPermission(_) => change.encoded_len() as u64,
        _ => 0,
    }
}

/// Whether a caller may do everything at a state, whatever the rules.
fn is_free(caller: &Caller, state: AuthState) -> bool {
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

    /// The wall clocks of two servers may be apart by more than a login lasts, and each may be set.
    #[tokio::test]
    async fn a_login_lasts_by_the_time_of_its_keyspace() {
        /// Of a login that is not used.
        const TTL_MS: i64 = 300_000;
        let server = open(&Memory::new(), "one", true).await;
        let instance = &server.instance;
        set_up(instance).await;
        let is_good = async |login: &Credentials| {
            let admitted = instance.admit(login).await.unwrap();
            admitted.check_token().is_ok()
        };
        let first = log_in(instance, "alice", "alice").await.unwrap();
        let clock = &instance.inner.feed.clock;
        let now_ms = clock.now_ms();
        clock.confine(now_ms + TTL_MS, now_ms, now_ms);
        let second = log_in(instance, "alice", "alice").await.unwrap();
        assert!(!is_good(&first).await);
        assert!(is_good(&second).await);
        instance.close().await;
    }

    /// A server may recognise a caller before it hears of a change that was answered by another one.
    #[tokio::test]
    async fn who_was_recognised_by_older_rules_is_not_refused_his_read() {
        let server = open(&Memory::new(), "one", true).await;
        let instance = &server.instance;
        set_up(instance).await;
        let certified = Credentials {
            token: None,
            certified: Some("alice".into()),
        };
        let logged_in = log_in(instance, "alice", "alice").await.unwrap();
        for (role, who) in [("first", certified), ("second", logged_in)] {
            let mut change = Some(Change::RoleAdd(AuthRoleAddRequest {
                name: role.to_owned(),
            }));
            let reading = instance.read_as(&who, |alice| {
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

    /// To a client a refusal is the end of its watcher, and a store may be out of reach for a moment.
    #[tokio::test(start_paused = true)]
    async fn who_cannot_be_recognised_yet_is_not_refused_his_watcher() {
        let memory = Memory::shared();
        let one = open(&memory, "one", true).await;
        set_up(&one.instance).await;
        let alice = log_in(&one.instance, "alice", "alice").await.unwrap();
        // It has not read who alice is.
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
        let answers = other.instance.watch(Some(alice), stream::iter([create]));
        let mut answers = pin!(answers);
        let coming_back = async {
            sleep(2 * RECOGNITION_PAUSE).await;
            other.store.set_rates(Rates::default());
        };
        let (answer, ()) = tokio::join!(answers.next(), coming_back);
        let answer = answer.unwrap().unwrap().into_response().unwrap();
        assert!(answer.created && !answer.canceled, "{answer:?}");
        one.instance.close().await;
        other.instance.close().await;
    }
}
