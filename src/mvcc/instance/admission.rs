//! What is let in: requests within the allowance of their instance, and writes that have room.

use super::{Inner, Instance};
use crate::error::{Error, Result};
use crate::mvcc::auth::Caller;
use crate::mvcc::tenant::limits::Allowance;
use crate::mvcc::tenant::quota::Quota;
use crate::mvcc::txn;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::pb::etcdserverpb::AlarmType;
use crate::store::disk::spare_bytes;
use crate::store::{StoreError, Usage};
use futures_util::future::Either;
use rustix::fs::{StatVfs, statvfs};
use std::time::Duration;
use tokio::time::sleep;

/// Bytes etcd's log adds to a request before it compares it with `--max-request-bytes`.
const LOG_ENVELOPE_BYTES: usize = 18;
/// Time between two looks at what others have written into the store of this server.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Time between two looks whether there is room for a new watcher.
const WATCH_PAUSE: Duration = Duration::from_millis(100);

impl Instance {
    /// Lets a request in, and waits for its outcome. It is queued before that, if it need not wait to be.
    pub(super) fn submit(
        &self,
        request: Request,
    ) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        let call = Call::new(self.caller.clone(), request);
        let cost = call.request.cost();
        match self.check(&call, cost) {
            Ok(()) if self.has_room(cost) => Either::Left(self.inner.sequencer.submit(call)),
            // In a box, or every request would be as large.
            checked => Either::Right(Box::pin(async move {
                checked?;
                // A refusal may raise an alarm, which is not for strangers.
                self.check_known().await?;
                // It may take long to measure what is used, and the requests are in memory meanwhile.
                let place = self.inner.sequencer.hold_back(&call)?;
                self.check_space(cost).await?;
                drop(place);
                self.inner.sequencer.submit(call).await
            })),
        }
    }

    /// Refuses what may not be asked.
    fn check(&self, call: &Call, cost: u64) -> Result<()> {
        // First, for it takes a while to look through a large transaction. The others come as in etcd.
        match call.request {
            // A lease is not to be lost because its owner asks too much else, and changes of users are
            // counted before their passwords are hashed.
            Request::LeaseKeepAlive(_) | Request::Auth(_) => {}
            _ => self.check_rate(if cost > 0 { call.size_bytes as u64 } else { 0 })?,
        }
        match &call.request {
            Request::Put(put) => txn::check_put(put, &self.bounds()),
            Request::Delete(delete) => txn::check_delete(delete),
            Request::Txn(txn) => txn::check_txn(txn, &self.bounds()),
            _ => Ok(()),
        }?;
        if call.size_bytes + LOG_ENVELOPE_BYTES > self.inner.options.max_request_bytes {
            return Err(Error::RequestTooLarge);
        }
        self.check_token()
    }

    pub(super) fn bounds(&self) -> txn::Bounds<'_> {
        txn::Bounds {
            max_ops: self.inner.options.max_txn_ops,
            key_bytes: self.inner.store.limits().key_bytes,
            layout: &self.inner.layout,
        }
    }

    /// What the instance is allowed, as far as this server has heard.
    pub fn allowance(&self) -> Allowance {
        *self.inner.allowance.borrow()
    }

    /// The bytes that the instance takes, as far as this server knows.
    pub fn size_estimate(&self) -> Option<u64> {
        self.inner.feed.size.estimate()
    }

    /// What the instance takes of a store that it shares with others.
    pub(super) async fn own_usage(&self) -> Result<Usage> {
        let Inner {
            store,
            layout,
            feed,
            ..
        } = &*self.inner;
        let bytes = feed.size.get(store, layout, self.deleted()).await?;
        Ok(Usage {
            allocated_bytes: bytes,
            live_bytes: bytes,
        })
    }

    /// The revision up to which compactions have deleted what they had to.
    fn deleted(&self) -> i64 {
        self.inner.deletion.borrow().complete
    }

    /// Refuses what is more than the instance may be asked in this time.
    pub(crate) fn check_rate(&self, write_bytes: u64) -> Result<()> {
        if self.caller == Caller::Server || self.is_counted {
            return Ok(());
        }
        let stats = &self.inner.stats;
        stats.asked.add(1);
        if !self.inner.rates.admit(&self.allowance(), write_bytes) {
            stats.refused_rate.add(1);
            return Err(Error::TooManyRequests);
        }
        if write_bytes > 0 {
            stats.write_bytes.add(write_bytes);
        }
        Ok(())
    }

    /// Waits until the instance may be asked for one more watcher: clients take a refusal for its end.
    pub(super) async fn wait_to_watch(&self) {
        self.inner.stats.asked.add(1);
        // Without a place in a queue: a stream whose client does not read would hold up those behind it.
        while !self.inner.watch_rates.admit(&self.allowance(), 0) {
            sleep(WATCH_PAUSE).await;
        }
    }

    /// Whether there is room for certain.
    fn has_room(&self, cost: u64) -> bool {
        let is_allowed = || match self.allowance().size_bytes {
            Some(bound) => self.fits(cost, bound),
            None => true,
        };
        let Inner { store, quota, .. } = &*self.inner;
        let is_within = |quota: &Quota| quota.admit(cost);
        cost == 0 || !store.is_full() && is_allowed() && quota.as_ref().is_none_or(is_within)
    }

    /// Whether the instance has room below a bound of its own, as far as this server knows.
    fn fits(&self, cost: u64, bound: u64) -> bool {
        let used = self.inner.feed.size.estimate();
        used.is_some_and(|used| used.saturating_add(cost) < bound)
    }

    /// Refuses what there is no room for, and raises the alarm that says so to everybody.
    pub(super) async fn check_space(&self, cost: u64) -> Result<()> {
        let checked = match self.check_allowance(cost).await {
            // Nobody has to clear an alarm for that.
            Ok(()) if cost > 0 && self.inner.store.is_full() => Err(Error::NoSpace),
            Ok(()) => self.check_quota(cost).await,
            refused => refused,
        };
        if checked == Err(Error::NoSpace) {
            self.inner.stats.refused_space.add(1);
        }
        checked
    }

    /// The bound of this instance alone.
    async fn check_allowance(&self, cost: u64) -> Result<()> {
        let Some(bound) = self.allowance().size_bytes else {
            return Ok(());
        };
        let Inner {
            store,
            layout,
            feed,
            ..
        } = &*self.inner;
        if self.fits(cost, bound) {
            return Ok(());
        }
        match feed.size.measured(store, layout, self.deleted()).await? {
            Some(used) if used.saturating_add(cost) < bound => Ok(()),
            Some(used) => self.refuse_space(&exceeded(used)).await,
            // Another one has measured it while this one waited.
            None if self.fits(cost, bound) => Ok(()),
            None => Err(Error::NoSpace),
        }
    }

    /// The bound of what the store takes.
    async fn check_quota(&self, cost: u64) -> Result<()> {
        match &self.inner.quota {
            // Each answer may take a walk through all files. Once the alarm is cleared the store is asked at once.
            Some(quota) if self.state().no_space && quota.refuses(cost) => Err(Error::NoSpace),
            Some(quota) if !quota.admit(cost) => self.measure(quota, cost).await,
            _ => Ok(()),
        }
    }

    /// Asks the store whether there is room.
    async fn measure(&self, quota: &Quota, cost: u64) -> Result<()> {
        let Inner { store, layout, .. } = &*self.inner;
        quota.prolong();
        let usage = match store.usage(layout.prefix()).await {
            Err(StoreError::ViewExpired | StoreError::Unavailable(_))
                if quota.admit_unanswered(cost) =>
            {
                return Ok(());
            }
            usage => usage?,
        };
        match quota.admit_after(usage.live_bytes, cost) {
            true => Ok(()),
            false => self.refuse_space(&exceeded(usage.live_bytes)).await,
        }
    }

    /// Notices when there is no room though nothing was refused here, until the instance is closed.
    pub(super) async fn watch_space(self) {
        let watching = async {
            let mut states = self.inner.hub.states();
            let mut seen = states.borrow_and_update().revision;
            while states.changed().await.is_ok() {
                // Not when the alarm was just cleared, before anybody has written.
                let revision = states.borrow_and_update().revision;
                if revision > seen
                    && let Some(quota) = &self.inner.quota
                    && self.inner.announcement.job.has_company()
                {
                    // Others hand writes over, and do not know the quota of this server. Whatever goes wrong, the next
                    // write leads here again.
                    let _ = self.measure(quota, 0).await;
                }
                seen = revision;
                sleep(LOOK_INTERVAL).await;
            }
        };
        let mut closing = self.inner.closing.subscribe();
        tokio::select! {
            () = watching => {}
            _ = closing.wait_for(|closing| *closing) => {}
        }
    }

    /// The disk that the store is on, if it is one of this machine.
    fn disk(&self) -> Option<StatVfs> {
        let is_on_disk = self.inner.store.is_on_disk();
        let disk = is_on_disk.then(|| statvfs(&self.inner.options.scratch));
        disk?.ok()
    }

    /// Bytes that the keyspace may take which takes so many now. Without a quota that is what the disk has room for.
    pub(super) fn bound(&self, allocated_bytes: u64) -> Option<u64> {
        let spare_bytes = || self.disk().as_ref().and_then(spare_bytes);
        match self.quota_bytes() {
            None if !self.inner.options.is_tenant => Some(allocated_bytes + spare_bytes()?),
            quota => quota,
        }
    }

    async fn refuse_space(&self, reason: &str) -> Result<()> {
        if !self.state().no_space {
            tracing::warn!(
                reason,
                "nothing is added until there is room and the alarm is cleared"
            );
            self.raise(AlarmType::Nospace, self.inner.member_id).await?;
        }
        Err(Error::NoSpace)
    }
}

fn exceeded(used_bytes: u64) -> String {
    format!("the quota is exceeded: {used_bytes} bytes are taken")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::auth::{self, Change, Credentials};
    use crate::mvcc::instance::TENANT_WATCH_BYTES;
    use crate::mvcc::tests::servers::{FOLLOWS, FOREVER, LEADS, Server};
    use crate::mvcc::{Allowance, Options};
    use crate::pb::etcdserverpb::alarm_request::AlarmAction;
    use crate::pb::etcdserverpb::watch_request::RequestUnion;
    use crate::pb::etcdserverpb::*;
    use crate::store::testing::faulty::{Faulty, Rates};
    use crate::store::{Store, memory::Memory};
    use futures_util::future::join_all;
    use futures_util::{FutureExt, StreamExt, stream};
    use std::pin::pin;
    use tokio::time::timeout;

    /// A hash of this cost takes seconds.
    const SLOW: u32 = 17;
    /// Nothing here takes as long that hashes no password.
    const SOON: Duration = Duration::from_secs(2);

    async fn open(store: &Store, bcrypt_cost: u32, allowance: Allowance) -> Instance {
        let options = Options {
            allowance,
            auth: auth::Options {
                bcrypt_cost,
                ..auth::Options::default()
            },
            ..Options::default()
        };
        let opened = Instance::open(store.clone(), "test", options).await;
        opened.unwrap()
    }

    fn add(name: &str) -> Change {
        Change::UserAdd(AuthUserAddRequest {
            name: name.to_owned(),
            password: name.to_owned(),
            ..AuthUserAddRequest::default()
        })
    }

    #[tokio::test]
    async fn what_costs_something_is_counted() {
        let allowance = Allowance {
            requests_per_second: Some(1),
            ..Allowance::default()
        };
        let store = Store::Memory(Memory::new());
        let instance = open(&store, SLOW, allowance).await;
        let caller = instance.unasked();
        let get = RangeRequest {
            key: "key".into(),
            ..RangeRequest::default()
        };
        // Before each of them: a second brings the next one.
        let exhaust = async || while caller.range(get.clone()).await.is_ok() {};
        let refused = async {
            exhaust().await;
            let mut refused = vec![caller.hash().await.err()];
            exhaust().await;
            refused.push(caller.hash_kv(HashKvRequest::default()).await.err());
            exhaust().await;
            refused.push(caller.snapshot(String::new()).await.err());
            exhaust().await;
            let asked = LeaseTimeToLiveRequest::default();
            refused.push(caller.lease_time_to_live(asked).await.err());
            exhaust().await;
            refused.push(caller.lease_leases(LeaseLeasesRequest {}).await.err());
            exhaust().await;
            let login = AuthenticateRequest::default();
            refused.push(caller.authenticate(login).await.err());
            exhaust().await;
            refused.push(caller.change_auth(add("user")).await.err());
            exhaust().await;
            refused.push(caller.alarm(AlarmRequest::default()).await.err());
            exhaust().await;
            refused.push(caller.status().await.err());
            exhaust().await;
            refused.push(caller.members(false).await.err());
            exhaust().await;
            refused.push(caller.users().await.err());
            refused
        };
        let refused = timeout(SOON, refused).await.expect("nothing is hashed");
        assert_eq!(refused, vec![Some(Error::TooManyRequests); 11]);
        instance.close().await;
    }

    /// Each server has them in memory, too.
    #[tokio::test]
    async fn users_and_roles_of_a_tenant_are_within_his_bounds() {
        const BOUND_BYTES: u64 = 64 << 10;
        let of_size = Allowance {
            size_bytes: Some(BOUND_BYTES),
            ..Allowance::default()
        };
        let of_rate = Allowance {
            write_bytes_per_second: Some(1),
            ..Allowance::default()
        };
        let refusals = [Error::NoSpace, Error::TooManyRequests];
        for (allowance, expected) in [of_size, of_rate].into_iter().zip(refusals) {
            let options = Options {
                is_tenant: true,
                allowance,
                ..Options::default()
            };
            let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
            let instance = opened.unwrap();
            let tenant = instance.unasked();
            let name = |number: u64| format!("{number:04096}");
            let mut added = 0;
            let refusal = loop {
                let role = AuthRoleAddRequest { name: name(added) };
                match tenant.change_auth(Change::RoleAdd(role)).await {
                    Ok(_) => added += 1,
                    Err(error) => break error,
                }
                assert!(added * 4096 <= BOUND_BYTES, "there is no bound");
            };
            assert_eq!(refusal, expected);
            let role = AuthRoleDeleteRequest { role: name(0) };
            let deleted = tenant.change_auth(Change::RoleDelete(role)).await;
            deleted.expect("it makes room");
            instance.close().await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn too_many_new_watchers_wait_and_are_not_refused() {
        let allowance = Allowance {
            requests_per_second: Some(1),
            ..Allowance::default()
        };
        let instance = open(&Store::Memory(Memory::new()), 4, allowance).await;
        let create = RequestUnion::CreateRequest(WatchCreateRequest::default());
        let create = WatchRequest {
            request_union: Some(create),
        };
        let begin = tokio::time::Instant::now();
        let requests = stream::iter(vec![create; 4]);
        let answers = instance.watch(Some(Credentials::default()), requests);
        let answers = answers.map(|answer| answer.unwrap().into_response().unwrap());
        let answers: Vec<_> = answers.take(4).collect().await;
        let is_created = |answer: &WatchResponse| answer.created && !answer.canceled;
        assert!(answers.iter().all(is_created));
        assert!(begin.elapsed() >= Duration::from_secs(1));
        instance.close().await;
    }

    /// Else he could take all the memory of a server that others share.
    #[tokio::test]
    async fn the_watchers_of_a_tenant_have_a_bound_in_bytes() {
        const KEY_BYTES: usize = 1 << 20;
        let options = Options {
            is_tenant: true,
            ..Options::default()
        };
        let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
        let instance = opened.unwrap();
        let create = WatchRequest {
            request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
                key: vec![b'k'; KEY_BYTES].into(),
                ..WatchCreateRequest::default()
            })),
        };
        let most = TENANT_WATCH_BYTES / KEY_BYTES;
        // The second time there is room again.
        for _ in 0..2 {
            let answers = instance.watch(None, stream::iter(vec![create.clone(); most]));
            let mut answers = pin!(answers.map(|it| it.unwrap().into_response().unwrap()));
            for _ in 1..most {
                assert!(!answers.next().await.unwrap().canceled);
            }
            let refusal = answers.next().await.unwrap().cancel_reason;
            assert!(refusal.ends_with("too many requests"), "{refusal}");
            let streams = std::iter::repeat_with(|| instance.watch(None, stream::pending()));
            let mut streams: Vec<_> = streams.take(100).collect();
            let last = pin!(streams.pop().unwrap()).next().now_or_never();
            assert!(matches!(last, Some(Some(Err(Error::TooManyRequests)))));
        }
        instance.close().await;
    }

    /// A request of a few bytes would write a megabyte, as often as he likes.
    #[tokio::test(start_paused = true)]
    async fn values_that_are_kept_count_as_written() {
        const VALUE_BYTES: usize = 10_000;
        let allowance = Allowance {
            write_bytes_per_second: Some(VALUE_BYTES as u64 * 5 / 2),
            ..Allowance::default()
        };
        let instance = open(&Store::Memory(Memory::new()), 4, allowance).await;
        let tenant = instance.unasked();
        let put = |value_bytes| {
            tenant.put(PutRequest {
                key: "key".into(),
                value: vec![b'v'; value_bytes].into(),
                ignore_value: value_bytes == 0,
                ..PutRequest::default()
            })
        };
        put(VALUE_BYTES).await.unwrap();
        let kept = join_all((0..100).map(|_| put(0))).await;
        assert_eq!(kept.iter().flatten().count(), 3);
        assert_eq!(put(0).await, Err(Error::TooManyRequests));
        assert_eq!(instance.header().revision, 5);
        sleep(Duration::from_secs(1)).await;
        put(0).await.unwrap();
        instance.close().await;
    }

    /// As in etcd: the one with the least room decides.
    #[tokio::test]
    async fn a_server_that_others_have_filled_stops_them() {
        let memory = Memory::shared();
        let one = Server::open(&memory, "one", LEADS).await;
        let options = Options {
            name: "two".to_owned(),
            quota_bytes: Some(1),
            ..Options::default()
        };
        let two = Server::open_with(Store::Memory(memory), Some(FOLLOWS), options).await;
        let watching = tokio::spawn(two.instance.clone().watch_space());
        let put = || PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        };
        let refused = async { while one.instance.put(put()).await != Err(Error::NoSpace) {} };
        timeout(FOREVER, refused).await.expect("it is full");
        two.instance.close().await;
        timeout(FOREVER, watching).await.expect("it ends").unwrap();
        one.instance.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn writes_go_on_while_the_store_is_asked_what_is_used() {
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let options = Options {
            quota_bytes: Some(1 << 20),
            ..Options::default()
        };
        let opened = Instance::open(Store::Faulty(faulty.clone()), "test", options).await;
        let instance = opened.unwrap();
        let put = || {
            instance.put(PutRequest {
                key: "key".into(),
                ..PutRequest::default()
            })
        };
        put().await.unwrap();
        faulty.slow_down(2 * SOON);
        // Longer than an answer is believed.
        tokio::time::sleep(SOON).await;
        let mut asking = Box::pin(put());
        assert!(asking.as_mut().now_or_never().is_none());
        timeout(SOON, put()).await.expect("others go on").unwrap();
        asking.await.unwrap();
        instance.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn while_the_alarm_is_raised_an_answer_refuses_more_than_one_write() {
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let options = Options {
            quota_bytes: Some(1),
            ..Options::default()
        };
        let opened = Instance::open(Store::Faulty(faulty.clone()), "test", options).await;
        let instance = opened.unwrap();
        let put = || {
            instance.put(PutRequest {
                key: "key".into(),
                ..PutRequest::default()
            })
        };
        assert_eq!(put().await, Err(Error::NoSpace));
        faulty.slow_down(2 * SOON);
        let refused = timeout(SOON, put()).await;
        let refused = refused.expect("the store is not asked again");
        assert_eq!(refused, Err(Error::NoSpace));
        faulty.slow_down(Duration::ZERO);
        let disarm = AlarmRequest {
            action: AlarmAction::Deactivate.into(),
            alarm: AlarmType::Nospace.into(),
            member_id: instance.member_id(),
        };
        instance.alarm(disarm).await.unwrap();
        assert!(!instance.state().no_space);
        assert_eq!(put().await, Err(Error::NoSpace));
        assert!(instance.state().no_space, "the store was not asked again");
        instance.close().await;
    }

    /// A client may have as many calls open as it likes.
    #[tokio::test(start_paused = true)]
    async fn what_waits_until_the_size_is_known_is_bounded() {
        const VALUE_BYTES: usize = 1 << 20;
        const WAITING_MAX: usize = 100;
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let allowance = Allowance {
            size_bytes: Some(1 << 30),
            ..Allowance::default()
        };
        let instance = open(&Store::Faulty(faulty.clone()), 4, allowance).await;
        faulty.slow_down(SOON);
        let put = PutRequest {
            key: "key".into(),
            value: vec![7; VALUE_BYTES].into(),
            ..PutRequest::default()
        };
        let mut waiting = Vec::new();
        let refused = loop {
            let mut asking = Box::pin(instance.put(put.clone()));
            match asking.as_mut().now_or_never() {
                Some(answer) => break answer.err(),
                None => waiting.push(asking),
            }
            assert!(waiting.len() < WAITING_MAX, "there is no bound");
        };
        assert_eq!(refused, Some(Error::TooManyRequests));
        let first = waiting.swap_remove(0);
        first.await.expect("it has room");
        drop(waiting);
        instance.close().await;
    }

    #[tokio::test]
    async fn who_may_not_add_users_has_no_password_hashed_and_raises_no_alarm() {
        let store = Store::Memory(Memory::new());
        let allowance = Allowance {
            size_bytes: Some(1 << 20),
            ..Allowance::default()
        };
        let instance = open(&store, 4, allowance).await;
        let grant = AuthUserGrantRoleRequest {
            user: "root".to_owned(),
            role: "root".to_owned(),
        };
        let enable = Change::Enable(AuthEnableRequest {});
        for change in [add("root"), Change::UserGrantRole(grant), enable] {
            instance.change_auth(change).await.unwrap();
        }
        instance.close().await;
        let instance = open(&store, SLOW, allowance).await;
        let nobody = instance.unasked();
        let large = PutRequest {
            key: "key".into(),
            value: vec![0; 1 << 20].into(),
            ..PutRequest::default()
        };
        assert_eq!(nobody.put(large).await, Err(Error::UserEmpty));
        assert!(!instance.state().no_space);
        let refused = timeout(SOON, nobody.change_auth(add("user"))).await;
        let refused = refused.expect("nothing is hashed");
        assert_eq!(refused.err(), Some(Error::UserEmpty));
        instance.close().await;
    }
}
