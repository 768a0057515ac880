//! All users and roles at one state, and what they allow.

use super::Caller;
use super::ranges::{Ranges, range};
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

/// The role that may do everything, and the user that must have it.
pub const ROOT: &str = "root";
/// Records read at a time.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// All users and roles at one state.
#[derive(Clone, Default)]
pub struct Rules {
    /// The state they are of.
    pub state: AuthState,
    /// By their names.
    pub users: BTreeMap<String, Arc<User>>,
    /// By their names.
    pub roles: BTreeMap<String, Arc<Role>>,
    /// What simple tokens are signed with; another one each time authentication is turned on.
    pub secret: Bytes,
    access: Arc<HashMap<String, Access>>,
}

/// What one user may do.
#[derive(Debug, Default)]
struct Access {
    is_root: bool,
    /// By each of his roles.
    roles: Vec<Arc<Granted>>,
    /// By all of them, once he has asked for a range that none of them holds alone.
    together: OnceLock<Granted>,
}

/// What one role allows, or several. There may be many users who have it, and it may be large.
#[derive(Debug)]
struct Granted {
    read: Ranges,
    write: Ranges,
}

/// What a request does to keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// Reads them.
    Read,
    /// Writes them.
    Write,
}

impl Access {
    /// Whether he may do something to all of a range.
    fn allows(&self, need: Need, key: &[u8], range_end: &[u8]) -> bool {
        let holds = |granted: &Granted| granted.to(need).hold(key, range_end);
        if self.roles.iter().any(|role| holds(role)) {
            return true;
        }
        // More than one key may begin in one role and end in another.
        let may_be_split = self.roles.len() > 1 && !range_end.is_empty();
        may_be_split && holds(self.together.get_or_init(|| Granted::by_all(&self.roles)))
    }
}

impl Granted {
    fn to(&self, need: Need) -> &Ranges {
        match need {
            Need::Read => &self.read,
            Need::Write => &self.write,
        }
    }

    fn by_all(roles: &[Arc<Self>]) -> Self {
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
    /// Reads those of a view, which is at `state`.
    pub async fn load(view: &View, layout: &Layout, state: AuthState) -> Result<Self> {
        let mut rules = Self {
            state,
            ..Self::default()
        };
        let (mut from, end) = layout.subspace(b'u');
        loop {
            let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
            for (key, record) in &page.items {
                rules.take(&key.slice(layout.head_bytes()..), record)?;
            }
            match page.items.last() {
                Some((key, _)) if page.more => from = successor(key),
                _ => break,
            }
        }
        rules.grant();
        Ok(rules)
    }

    fn take(&mut self, key: &[u8], record: &Bytes) -> Result<()> {
        let damaged = || Error::CorruptRecord {
            subspace: 'u',
            detail: "no user, no role, no secret",
        };
        let (kind, name) = key.split_first().ok_or_else(damaged)?;
        let name = String::from_utf8(name.to_vec()).map_err(|_| damaged())?;
        match kind {
            b'u' => {
                let user = User::decode(record.clone()).map_err(|_| damaged())?;
                self.users.insert(name, Arc::new(user));
            }
            b'r' => {
                let role = Role::decode(record.clone()).map_err(|_| damaged())?;
                self.roles.insert(name, Arc::new(role));
            }
            b's' => self.secret = record.clone(),
            _ => return Err(damaged()),
        }
        Ok(())
    }

    /// What makes these rules of `former` ones.
    pub fn ops(&self, former: &Self, layout: &Layout) -> Vec<Op> {
        let mut ops = changed(&former.users, &self.users, |name| layout.user(name));
        ops.extend(changed(&former.roles, &self.roles, |name| {
            layout.role(name)
        }));
        if self.secret != former.secret {
            ops.push(Op::Set(layout.secret(), self.secret.clone()));
        }
        ops
    }

    /// Says anew what each user may do, after users or roles have changed.
    pub(super) fn grant(&mut self) {
        let ranges = |role: &Role, wanted: Type| {
            let permissions = role.key_permission.iter();
            // An unknown type grants nothing.
            let granting = [wanted.into(), Type::Readwrite.into()];
            let granted = permissions.filter(|it| granting.contains(&it.perm_type));
            granted.map(|it| range(&it.key, &it.range_end)).collect()
        };
        let granted = |role: &Role| Granted {
            read: ranges(role, Type::Read),
            write: ranges(role, Type::Write),
        };
        let roles = self.roles.iter();
        let roles = roles.map(|(name, role)| (name, Arc::new(granted(role))));
        let roles: HashMap<_, _> = roles.collect();
        let access = |user: &User| {
            let roles = user.roles.iter().filter_map(|role| roles.get(role));
            Access {
                is_root: has_role(user, ROOT),
                roles: roles.cloned().collect(),
                together: OnceLock::new(),
            }
        };
        let users = self.users.iter();
        let access = users.map(|(name, user)| (name.clone(), access(user)));
        self.access = Arc::new(access.collect());
    }

    /// Whether a caller may do everything.
    pub fn check_admin(&self, caller: &Caller) -> Result<()> {
        let Some(name) = self.known(caller)? else {
            return Ok(());
        };
        match self.access.get(name) {
            _ if name.is_empty() => Err(Error::UserEmpty),
            None => Err(Error::UserNotFound),
            Some(access) if access.is_root => Ok(()),
            Some(_) => Err(Error::PermissionDenied),
        }
    }

    /// Whether a caller has said who he is.
    pub fn check_known(&self, caller: &Caller) -> Result<()> {
        self.known(caller).map(drop)
    }

    /// Whether a caller may do something to a range of keys.
    pub fn check(&self, caller: &Caller, need: Need, key: &[u8], range_end: &[u8]) -> Result<()> {
        match self.access(caller)? {
            Some(access) if !access.allows(need, key, range_end) => Err(Error::PermissionDenied),
            _ => Ok(()),
        }
    }

    /// Up to which key a caller may do to each what he may do to this one; `None` has no end.
    pub fn reach(&self, caller: &Caller, need: Need, key: &[u8]) -> Result<Option<Bytes>> {
        let Some(access) = self.access(caller)? else {
            return Ok(None);
        };
        let end = |role: &Arc<Granted>| role.to(need).end(key).cloned();
        let end = access.roles.iter().find_map(end);
        end.ok_or(Error::PermissionDenied)
    }

    /// What a caller may do; `None` where that is everything.
    fn access(&self, caller: &Caller) -> Result<Option<&Access>> {
        let Some(name) = self.known(caller)? else {
            return Ok(None);
        };
        self.check_revision(caller)?;
        let access = self.access.get(name).ok_or(Error::PermissionDenied)?;
        Ok((!access.is_root).then_some(access))
    }

    /// Whether a caller was recognised by these rules, or later.
    pub fn check_revision(&self, caller: &Caller) -> Result<()> {
        match caller {
            Caller::User { revision: 0, .. } => Err(Error::UserEmpty),
            Caller::User { revision, .. } if *revision < self.state.revision => {
                Err(Error::AuthOldRevision)
            }
            _ => Ok(()),
        }
    }

    /// Whether a caller may do something to each of some keys.
    pub fn check_keys(&self, caller: &Caller, need: Need, keys: &[Bytes]) -> Result<()> {
        if self.check_admin(caller).is_ok() {
            return Ok(());
        }
        keys.iter()
            .try_for_each(|key| self.check(caller, need, key, &[]))
    }

    /// The name of a caller who must be asked for it; `None` where nobody is.
    fn known<'a>(&self, caller: &'a Caller) -> Result<Option<&'a str>> {
        match caller {
            Caller::Server => Ok(None),
            _ if !self.state.enabled => Ok(None),
            Caller::Nobody => Err(Error::UserEmpty),
            Caller::Stranger => Err(Error::InvalidAuthToken),
            Caller::User { name, .. } => Ok(Some(name)),
        }
    }
}

/// Whether a user has a role.
pub fn has_role(user: &User, role: &str) -> bool {
    user.roles.iter().any(|has| has == role)
}

fn changed<T: Message + PartialEq>(
    former: &BTreeMap<String, Arc<T>>,
    now: &BTreeMap<String, Arc<T>>,
    key: impl Fn(&str) -> Bytes,
) -> Vec<Op> {
    let gone = former.keys().filter(|name| !now.contains_key(*name));
    let mut ops: Vec<_> = gone.map(|name| Op::Clear(key(name))).collect();
    for (name, record) in now {
        if former.get(name) != Some(record) {
            ops.push(Op::Set(key(name), record.encode_to_vec().into()));
        }
    }
    ops
}

type Loading = Shared<BoxFuture<'static, Result<Arc<Rules>>>>;

/// The rules that this server used last.
#[derive(Debug, Default)]
pub struct Shelf {
    newest: RwLock<Arc<Rules>>,
    /// What is read for all who wait: after a change all requests need the same at once. Whoever is asked drives it, for
    /// one that began it may be a stream whose client does not read on.
    loading: Mutex<Option<(AuthState, Loading)>>,
}

impl Shelf {
    /// Those of a state, if they are these.
    pub fn get(&self, state: AuthState) -> Option<Arc<Rules>> {
        let rules = self.newest.read();
        (rules.state == state).then(|| rules.clone())
    }

    /// Those of a state, which `view` is at.
    pub async fn load(&self, state: AuthState, view: &View, layout: &Layout) -> Result<Arc<Rules>> {
        loop {
            if let Some(rules) = self.get(state) {
                return Ok(rules);
            }
            let (loading, is_own) = self.loading(state, view, layout);
            let loaded = loading.clone().await;
            self.loading.lock().take_if(|(_, it)| it.ptr_eq(&loading));
            match loaded {
                Ok(rules) => {
                    self.put(&rules);
                    return Ok(rules);
                }
                Err(error) if is_own => return Err(error),
                // Another view may be older.
                Err(_) => {}
            }
        }
    }

    /// What reads those of a state, and whether by this view.
    fn loading(&self, state: AuthState, view: &View, layout: &Layout) -> (Loading, bool) {
        let mut place = self.loading.lock();
        if let Some((of, loading)) = &*place
            && *of == state
        {
            return (loading.clone(), false);
        }
        let (view, layout) = (view.clone(), layout.clone());
        let load = async move { Rules::load(&view, &layout, state).await.map(Arc::new) };
        let loading = load.boxed().shared();
        *place = Some((state, loading.clone()));
        (loading, true)
    }

    fn put(&self, rules: &Arc<Rules>) {
        let age = |rules: &Rules| (rules.state.revision, rules.state.enabled);
        let mut newest = self.newest.write();
        // Revisions only rise; of one, that with authentication on comes last.
        if age(&newest) < age(rules) {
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
    async fn what_many_need_at_once_is_read_once() {
        let store = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        // All have begun before the first one is done.
        store.slow_down(SOON / 8);
        let view = Store::Faulty(store).view(Consistency::Linearizable).await;
        let (view, layout) = (view.unwrap(), Layout::new(Bytes::from_static(b"i")));
        let shelf = Shelf::default();
        let state = AuthState {
            enabled: true,
            revision: 2,
        };
        let loads = (0..3).map(|_| shelf.load(state, &view, &layout));
        let rules = try_join_all(loads).await.unwrap();
        assert!(rules.iter().all(|it| Arc::ptr_eq(it, &rules[0])));
        // The one that began it may be asked no more, as a stream whose client does not read.
        let state = AuthState {
            revision: 3,
            ..state
        };
        let mut left = Box::pin(shelf.load(state, &view, &layout));
        assert!(left.as_mut().now_or_never().is_none());
        let others = timeout(SOON, shelf.load(state, &view, &layout)).await;
        others.expect("it is read for all").unwrap();
    }

    /// Thousands of users may have a role with keys of a megabyte.
    #[test]
    fn what_a_role_allows_is_kept_once_for_all_who_have_it() {
        let mut rules = Rules::default();
        rules.roles.insert("role".to_owned(), Arc::default());
        for name in ["one", "other"] {
            let user = User {
                roles: vec!["role".to_owned()],
                ..User::default()
            };
            rules.users.insert(name.to_owned(), Arc::new(user));
        }
        rules.grant();
        let [one, other] = ["one", "other"].map(|name| &rules.access[name].roles[0]);
        assert!(Arc::ptr_eq(one, other));
    }

    /// It may be large, and a transaction may ask for hundreds of ranges.
    #[test]
    fn what_roles_allow_together_is_put_together_only_where_it_matters_and_kept() {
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
            assert_eq!(access.together.get().is_some(), is_kept);
        }
    }
}
