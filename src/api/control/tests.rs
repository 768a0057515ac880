use super::*;
use crate::mvcc::Options;
use crate::net::origin::Origin;
use crate::pb::kvtool::control::v1::instances_server::Instances;
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use std::time::Duration;
use tokio::time::timeout;

/// Delay of each read, so that a test can observe the keys before they are deleted.
const LOOK_TIME: Duration = Duration::from_secs(1);
/// Upper bound for any operation in these tests.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A tenancy that records the state of an instance each time it is released.
struct RecordingTenancy {
    store: Store,
    prefix: Bytes,
    /// For each release, whether the name existed and whether any keys did.
    seen: Mutex<Vec<(bool, bool)>>,
}

impl Tenancy for RecordingTenancy {
    fn instance(&self, _: &Origin) -> Result<Option<Instance>> {
        Err(Error::NoInstance)
    }

    fn release<'a>(&'a self, name: &'a str) -> BoxFuture<'a, ()> {
        async move {
            let found = self.store.find_instance(name).await.unwrap();
            let bytes = self.store.size(&self.prefix).await.unwrap();
            self.seen.lock().push((found.is_some(), bytes > 0));
        }
        .boxed()
    }
}

/// Returns a control service whose store also holds the instance `tenant`.
async fn beside_tenant() -> (Control, Arc<RecordingTenancy>) {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let store = Store::Faulty(faulty.clone());
    let open = async |name| {
        let opened = Instance::open(store.clone(), name, Options::default()).await;
        opened.unwrap()
    };
    let own = open("own").await;
    open("tenant").await.close().await;
    let prefix = store.find_instance("tenant").await.unwrap().unwrap();
    faulty.slow_down(LOOK_TIME);
    let tenancy = Arc::new(RecordingTenancy {
        store,
        prefix,
        seen: Mutex::default(),
    });
    let control = Control {
        own,
        tenancy: tenancy.clone(),
        sweeping: Arc::default(),
    };
    (control, tenancy)
}

fn delete_tenant() -> Request<DeleteRequest> {
    let name = "tenant".to_owned();
    Request::new(DeleteRequest { name })
}

/// Clients reconnect immediately, so one may reopen the instance before its name is deleted.
#[tokio::test(start_paused = true)]
async fn delete_closes_instance_again_before_deleting_keys() {
    let (control, tenancy) = beside_tenant().await;
    control.delete(delete_tenant()).await.unwrap();
    assert_eq!(*tenancy.seen.lock(), [(true, true), (false, true)]);
    // The request returns before the keys are deleted.
    assert!(tenancy.store.size(&tenancy.prefix).await.unwrap() > 0);
    let mut sweeping = std::mem::take(&mut *control.sweeping.lock());
    sweeping.join_next().await.unwrap().unwrap();
    assert_eq!(tenancy.store.size(&tenancy.prefix).await, Ok(0));
    control.own.close().await;
}

#[tokio::test(start_paused = true)]
async fn cancelled_delete_still_completes() {
    let (control, tenancy) = beside_tenant().await;
    let begun = control.delete(delete_tenant()).now_or_never();
    assert!(begun.is_none(), "the deletion should still be pending");
    let gone = async { while tenancy.store.size(&tenancy.prefix).await != Ok(0) {} };
    timeout(TIMEOUT, gone)
        .await
        .expect("the keys should be deleted");
    assert_eq!(*tenancy.seen.lock(), [(true, true), (false, true)]);
    control.own.close().await;
}

/// The running size total of an open instance rarely shrinks.
#[tokio::test]
async fn list_reports_current_store_size_estimate() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    faulty.estimate(1000);
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let opened = Instance::open(Store::Faulty(faulty.clone()), "own", options).await;
    let own = opened.unwrap();
    own.status().await.unwrap();
    assert_eq!(own.size_estimate(), Some(1000));
    faulty.estimate(500);
    let control = Control {
        own: own.clone(),
        tenancy: Arc::new(own.clone()),
        sweeping: Arc::default(),
    };
    let listed = control.list(Request::new(ListRequest {})).await.unwrap();
    assert_eq!(listed.into_inner().instances[0].size_bytes, Some(500));
    own.close().await;
}

#[tokio::test]
async fn unspecified_limits_are_not_stored() {
    let store = Store::Memory(Memory::new());
    let opened = Instance::open(store.clone(), "own", Options::default()).await;
    let own = opened.unwrap();
    let control = Control {
        own: own.clone(),
        tenancy: Arc::new(own.clone()),
        sweeping: Arc::default(),
    };
    let create = CreateRequest {
        name: "tenant".to_owned(),
        allowance: Some(v1::Allowance::default()),
    };
    control.create(Request::new(create)).await.unwrap();
    let allow = async |allowance| {
        let request = AllowRequest {
            name: "tenant".to_owned(),
            allowance: Some(allowance),
            ..AllowRequest::default()
        };
        control.allow(Request::new(request)).await.unwrap();
        let found = catalog::find(&store, "tenant").await;
        found.unwrap().overrides
    };
    let nothing = v1::Allowance::default();
    assert_eq!(allow(nothing).await, Overrides::default());
    let requests = v1::Allowance {
        requests_per_second: Some(5),
        ..nothing
    };
    let size = v1::Allowance {
        size_bytes: Some(0),
        ..nothing
    };
    let mut expected = Overrides {
        requests_per_second: Some(5),
        ..Overrides::default()
    };
    assert_eq!(allow(requests).await, expected);
    expected.size_bytes = Some(0);
    assert_eq!(allow(size).await, expected);
    assert_eq!(allow(nothing).await, expected);
    let default = AllowRequest {
        name: "tenant".to_owned(),
        default_size_bytes: true,
        ..AllowRequest::default()
    };
    control.allow(Request::new(default)).await.unwrap();
    expected.size_bytes = None;
    assert_eq!(allow(nothing).await, expected);
    own.close().await;
}
