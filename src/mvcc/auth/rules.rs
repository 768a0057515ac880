//! All users and roles at one auth state, and the permission checks on them.
//!
//! `Rules` holds the stored records of users and roles. For fast checks, it derives from them the
//! merged key ranges that each role may read and write (`Granted`), and the list of those for each
//! user (`Access`). `RulesCache` keeps the latest rules, so a request need not read the store.

use super::Caller;
use super::ranges::{Range, Ranges, range};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{AuthState, Layout, successor};
use crate::pb::authpb::permission::Type;
use crate::pb::authpb::{Role, User};
use crate::store::{Direction, Op, PageLimit, View};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use parking_lot::{Mutex, RwLock};
use prost::Message;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::{Arc, OnceLock};

/// The name of the role with all permissions, and of the user that must have it.
pub const ROOT: &str = "root";
/// The limit on the ranges that [`Rules::write_gaps`] returns. A permission check searches each of
/// them for keys of a lease, which takes one read per range.
const GAPS_MAX: usize = 16;
/// The size of one store read.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// All users and roles at one auth state.
#[derive(Clone, Default)]
pub struct Rules {
    /// The auth state that these rules belong to.
    pub state: AuthState,
    /// Users by name.
    pub users: BTreeMap<String, Arc<User>>,
    /// Roles by name.
    pub roles: BTreeMap<String, Arc<Role>>,
    /// The signing secret for simple tokens. It is regenerated each time authentication is enabled.
    pub secret: Bytes,
    /// Each user's permissions by name. They are derived from `users` and `roles`.
    access: Arc<HashMap<String, Access>>,
}

/// One user's permissions.
#[derive(Debug, Default)]
struct Access {
    is_root: bool,
    /// The permissions of each of the user's roles.
    roles: Vec<Arc<Granted>>,
    /// The union of `roles`, built when a request first needs it.
    combined: OnceLock<Granted>,
}

/// The permissions of one or more roles. They are shared, because a role can be large and have many
/// users.
#[derive(Debug)]
struct Granted {
    read: Ranges,
    write: Ranges,
}

/// The kind of access that a request needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// Read access.
    Read,
    /// Write access.
    Write,
}

impl Access {
    /// Returns whether the user has the needed access to the whole range.
    fn allows(&self, need: Need, key: &[u8], range_end: &[u8]) -> bool {
        let covers_range = |granted: &Granted| granted.to(need).contains(key, range_end);
        if self.roles.iter().any(|role| covers_range(role)) {
            return true;
        }
        // A range of several keys can start in one role's permissions and end in another's.
        let may_be_split = self.roles.len() > 1 && !range_end.is_empty();
        may_be_split && covers_range(self.all())
    }

    /// Returns the permissions of all roles together.
    fn all(&self) -> &Granted {
        match &self.roles[..] {
            [only] => only,
            roles => self.combined.get_or_init(|| Granted::union(roles)),
        }
    }
}

impl Granted {
    /// Returns the keys to which this kind of access is granted.
    fn to(&self, need: Need) -> &Ranges {
        match need {
            Need::Read => &self.read,
            Need::Write => &self.write,
        }
    }

    fn union(roles: &[Arc<Self>]) -> Self {
        Self {
            read: roles.iter().map(|role| &role.read).collect(),
            write: roles.iter().map(|role| &role.write).collect(),
        }
    }
}

impl fmt::Debug for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Rules");
        shown.field("state", &self.state).finish_non_exhaustive()
    }
}

impl Rules {
    /// Loads the rules from `view`, which must be at `state`.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or a record is corrupt.
    pub async fn load(view: &View, layout: &Layout, state: AuthState) -> Result<Self> {
        let mut rules = Self {
            state,
            ..Self::default()
        };
        let (mut from, end) = layout.subspace(b'u');
        loop {
            let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
            for (key, record) in &page.items {
                rules.add_record(&key.slice(layout.head_bytes()..), record)?;
            }
            match page.items.last() {
                Some((key, _)) if page.more => from = successor(key),
                _ => break,
            }
        }

        rules.rebuild_access();
        Ok(rules)
    }

    /// Adds a record, given its key within the subspace. That key is `u` and a user's name, `r` and
    /// a role's name, or `s` for the secret.
    pub(crate) fn add_record(&mut self, key: &[u8], record: &Bytes) -> Result<()> {
        let corrupt = || Error::CorruptRecord {
            subspace: 'u',
            detail: "the auth record is not a valid user, role or secret",
        };
        let (kind, name) = key.split_first().ok_or_else(corrupt)?;
        let name = String::from_utf8(name.to_vec()).map_err(|_| corrupt())?;

        match kind {
            b'u' => {
                let user = User::decode(record.clone()).map_err(|_| corrupt())?;
                self.users.insert(name, Arc::new(user));
            }
            b'r' => {
                let role = Role::decode(record.clone()).map_err(|_| corrupt())?;
                self.roles.insert(name, Arc::new(role));
            }
            b's' => self.secret = record.clone(),
            _ => return Err(corrupt()),
        }
        Ok(())
    }

    /// Returns the store operations that turn `previous` into these rules.
    pub fn ops(&self, previous: &Self, layout: &Layout) -> Vec<Op> {
        let mut ops = changed_records(&previous.users, &self.users, |name| layout.user(name));
        ops.extend(changed_records(&previous.roles, &self.roles, |name| {
            layout.role(name)
        }));
        if self.secret != previous.secret {
            ops.push(Op::Set(layout.secret(), self.secret.clone()));
        }
        ops
    }

    /// Rebuilds each user's permissions after users or roles have changed.
    pub(crate) fn rebuild_access(&mut self) {
        let ranges_of = |role: &Role, wanted: Type| {
            let permissions = role.key_permission.iter();
            // An unknown type grants nothing.
            let granting_types = [wanted.into(), Type::Readwrite.into()];
            let granted =
                permissions.filter(|permission| granting_types.contains(&permission.perm_type));
            granted
                .map(|permission| range(&permission.key, &permission.range_end))
                .collect()
        };
        let granted = |role: &Role| Granted {
            read: ranges_of(role, Type::Read),
            write: ranges_of(role, Type::Write),
        };
        let roles = self.roles.iter();
        let roles = roles.map(|(name, role)| (name, Arc::new(granted(role))));
        let granted_by_role: HashMap<_, _> = roles.collect();

        let access_of = |user: &User| {
            let roles = user
                .roles
                .iter()
                .filter_map(|role| granted_by_role.get(role));
            Access {
                is_root: has_role(user, ROOT),
                roles: roles.cloned().collect(),
                combined: OnceLock::new(),
            }
        };
        let users = self.users.iter();
        let access = users.map(|(name, user)| (name.clone(), access_of(user)));
        self.access = Arc::new(access.collect());
    }

    /// Checks that the caller has the root role.
    ///
    /// # Errors
    ///
    /// Fails if authentication is enabled and the caller is not an existing user with that role.
    pub fn check_admin(&self, caller: &Caller) -> Result<()> {
        let Some(name) = self.user_name(caller)? else {
            return Ok(());
        };
        match self.access.get(name) {
            _ if name.is_empty() => Err(Error::UserEmpty),
            None => Err(Error::UserNotFound),
            Some(access) if access.is_root => Ok(()),
            Some(_) => Err(Error::PermissionDenied),
        }
    }

    /// Checks that the caller is authenticated.
    ///
    /// # Errors
    ///
    /// Fails if authentication is enabled and the caller has no valid credentials.
    pub fn check_known(&self, caller: &Caller) -> Result<()> {
        self.user_name(caller).map(drop)
    }

    /// Checks that the caller has the needed access to a key range.
    ///
    /// # Errors
    ///
    /// Fails if the caller is unauthenticated, has an old auth revision or lacks the permission.
    pub fn check(&self, caller: &Caller, need: Need, key: &[u8], range_end: &[u8]) -> Result<()> {
        match self.access(caller)? {
            Some(access) if !access.allows(need, key, range_end) => Err(Error::PermissionDenied),
            _ => Ok(()),
        }
    }

    /// Returns the end of a permitted range that contains `key`. `None` is unbounded.
    ///
    /// # Errors
    ///
    /// Fails if the caller does not have the needed access to `key`.
    pub fn reach(&self, caller: &Caller, need: Need, key: &[u8]) -> Result<Option<Bytes>> {
        let Some(access) = self.access(caller)? else {
            return Ok(None);
        };
        let end_in_role = |role: &Arc<Granted>| role.to(need).end(key).cloned();
        let end = access.roles.iter().find_map(end_in_role);
        end.ok_or(Error::PermissionDenied)
    }

    /// Returns a few ranges that together contain every key that the caller may not write.
    pub(crate) fn write_gaps(&self, caller: &Caller) -> Vec<Range> {
        let granted = match self.access(caller) {
            Ok(Some(access)) => access.all(),
            // The caller is unrestricted.
            Ok(None) => return Vec::new(),
            // The caller has no valid identity, and may write nothing.
            Err(_) => return vec![(Bytes::new(), None)],
        };
        granted.write.gaps(GAPS_MAX)
    }

    /// Returns the caller's permissions, or `None` if the caller is unrestricted.
    fn access(&self, caller: &Caller) -> Result<Option<&Access>> {
        let Some(name) = self.user_name(caller)? else {
            return Ok(None);
        };
        self.check_revision(caller)?;
        let access = self.access.get(name).ok_or(Error::PermissionDenied)?;
        Ok((!access.is_root).then_some(access))
    }

    /// Checks that the caller was authenticated under these rules or newer ones.
    ///
    /// # Errors
    ///
    /// Returns `AuthOldRevision` for an older revision, and `UserEmpty` for revision 0.
    pub fn check_revision(&self, caller: &Caller) -> Result<()> {
        match caller {
            Caller::User { revision: 0, .. } => Err(Error::UserEmpty),
            Caller::User { revision, .. } if *revision < self.state.revision => {
                Err(Error::AuthOldRevision)
            }
            _ => Ok(()),
        }
    }

    /// Checks that the caller has the needed access to each key.
    ///
    /// # Errors
    ///
    /// Fails as [`check`](Self::check) does.
    pub fn check_keys(&self, caller: &Caller, need: Need, keys: &[Bytes]) -> Result<()> {
        if self.check_admin(caller).is_ok() {
            return Ok(());
        }
        keys.iter()
            .try_for_each(|key| self.check(caller, need, key, &[]))
    }

    /// Returns the caller's user name, or `None` if the caller is exempt from checks.
    fn user_name<'a>(&self, caller: &'a Caller) -> Result<Option<&'a str>> {
        match caller {
            Caller::Server => Ok(None),
            _ if !self.state.enabled => Ok(None),
            Caller::Nobody => Err(Error::UserEmpty),
            Caller::Stranger => Err(Error::InvalidAuthToken),
            Caller::User { name, .. } => Ok(Some(name)),
        }
    }
}

/// Returns whether a user has a role.
pub fn has_role(user: &User, role: &str) -> bool {
    user.roles.iter().any(|name| name == role)
}

/// Returns the operations that turn the `previous` users or roles into the `current` ones. `key`
/// gives the store key for a name.
fn changed_records<T: Message + PartialEq>(
    previous: &BTreeMap<String, Arc<T>>,
    current: &BTreeMap<String, Arc<T>>,
    key: impl Fn(&str) -> Bytes,
) -> Vec<Op> {
    let removed = previous.keys().filter(|name| !current.contains_key(*name));
    let mut ops: Vec<_> = removed.map(|name| Op::Clear(key(name))).collect();
    for (name, record) in current {
        if previous.get(name) != Some(record) {
            ops.push(Op::Set(key(name), record.encode_to_vec().into()));
        }
    }
    ops
}

type Loading = Shared<BoxFuture<'static, Result<Arc<Rules>>>>;

/// Caches the latest rules that this server has loaded.
#[derive(Debug, Default)]
pub struct RulesCache {
    newest: RwLock<Arc<Rules>>,
    /// The load in progress. After a change, all requests need the same new rules, so they share
    /// one load. The request that started it may be a stream that is no longer polled because its
    /// client has stopped reading. It is therefore a shared future, which any waiter can drive.
    loading: Mutex<Option<(AuthState, Loading)>>,
}

impl RulesCache {
    /// Returns the rules for `state` if they are cached.
    pub fn get(&self, state: AuthState) -> Option<Arc<Rules>> {
        let rules = self.newest.read();
        (rules.state == state).then(|| rules.clone())
    }

    /// Returns the rules for `state`, loading them from `view` if needed. `view` must be at
    /// `state`.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or a record is corrupt.
    pub async fn load(&self, state: AuthState, view: &View, layout: &Layout) -> Result<Arc<Rules>> {
        loop {
            if let Some(rules) = self.get(state) {
                return Ok(rules);
            }

            let (loading, was_started_here) = self.join_or_start_load(state, view, layout);
            let loaded = loading.clone().await;

            // A load for another state may have replaced this one in the meantime, and must stay.
            self.loading
                .lock()
                .take_if(|(_, current)| current.ptr_eq(&loading));
            match loaded {
                Ok(rules) => {
                    self.keep_if_newer(&rules);
                    return Ok(rules);
                }
                Err(error) if was_started_here => return Err(error),
                // Another request started the load with its own view, which may have expired. That
                // must not fail this request, so it tries again.
                Err(_) => {}
            }
        }
    }

    /// Returns the shared load for `state` and whether this call started it.
    fn join_or_start_load(
        &self,
        state: AuthState,
        view: &View,
        layout: &Layout,
    ) -> (Loading, bool) {
        let mut slot = self.loading.lock();
        if let Some((loading_state, loading)) = &*slot
            && *loading_state == state
        {
            return (loading.clone(), false);
        }

        let view = view.clone();
        let layout = layout.clone();
        let load = async move { Rules::load(&view, &layout, state).await.map(Arc::new) };
        let loading = load.boxed().shared();
        *slot = Some((state, loading.clone()));
        (loading, true)
    }

    /// Caches `rules`, unless the cached ones are at least as new.
    fn keep_if_newer(&self, rules: &Arc<Rules>) {
        let mut newest = self.newest.write();
        if rules.state.is_after(newest.state) {
            *newest = rules.clone();
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Faulty, Rates};
    use crate::store::{Consistency, Store};
    use futures_util::future::try_join_all;
    use std::time::Duration;
    use tokio::time::timeout;

    const SOON: Duration = Duration::from_secs(8);

    #[tokio::test(start_paused = true)]
    async fn concurrent_loads_share_one_read() {
        let store = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        // Make all loads start before the first one finishes.
        store.slow_down(SOON / 8);
        let view = Store::Faulty(store).view(Consistency::Linearizable).await;
        let (view, layout) = (view.unwrap(), Layout::new(Bytes::from_static(b"i")));
        let cache = RulesCache::default();
        let state = AuthState {
            enabled: true,
            revision: 2,
        };
        let loads = (0..3).map(|_| cache.load(state, &view, &layout));
        let rules = try_join_all(loads).await.unwrap();
        assert!(rules.iter().all(|it| Arc::ptr_eq(it, &rules[0])));
        // The first caller may never be polled again, like a stream whose client stops reading.
        let state = AuthState {
            revision: 3,
            ..state
        };
        let mut left = Box::pin(cache.load(state, &view, &layout));
        assert!(left.as_mut().now_or_never().is_none());
        let others = timeout(SOON, cache.load(state, &view, &layout)).await;
        others
            .expect("another caller should complete the load")
            .unwrap();
    }

    /// Thousands of users may share a role with a megabyte of keys.
    #[test]
    fn role_permissions_are_shared_between_users() {
        let mut rules = Rules::default();
        rules.roles.insert("role".to_owned(), Arc::default());
        for name in ["one", "other"] {
            let user = User {
                roles: vec!["role".to_owned()],
                ..User::default()
            };
            rules.users.insert(name.to_owned(), Arc::new(user));
        }
        rules.rebuild_access();
        let [one, other] = ["one", "other"].map(|name| &rules.access[name].roles[0]);
        assert!(Arc::ptr_eq(one, other));
    }

    /// The union can be large, and one transaction can check hundreds of ranges.
    #[test]
    fn union_of_roles_is_built_lazily_and_cached() {
        let role = |key: &'static str, range_end: &'static str| {
            let ranges = || -> Ranges {
                let granted = range(&key.into(), &range_end.into());
                [granted].into_iter().collect()
            };
            Arc::new(Granted {
                read: ranges(),
                write: ranges(),
            })
        };
        let (first, second) = (role("a", "b"), role("b", "c"));
        for (roles, range_end, is_allowed, is_kept) in [
            (vec![first.clone()], "c", false, false),
            (vec![first.clone(), second.clone()], "b", true, false),
            (vec![first, second], "c", true, true),
        ] {
            let access = Access {
                roles,
                ..Access::default()
            };
            let allows = access.allows(Need::Read, b"a", range_end.as_bytes());
            assert_eq!(allows, is_allowed);
            assert_eq!(access.combined.get().is_some(), is_kept);
        }
    }
}
