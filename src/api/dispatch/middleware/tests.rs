use super::*;
use crate::api::tenant::{Access, CertificateTenancy, Rule};
use crate::mvcc::Options;
use crate::net::headers::REQUIRE_LEADER;
use crate::net::tls::CertificateNames;
use crate::peer::forward::ForwardReceiver;
use crate::store::Store;
use crate::store::memory::Memory;
use std::time::Duration;
use tokio::task::yield_now;
use tokio::time::timeout;
use tonic::codegen::http::HeaderName;
use tonic::codegen::http::HeaderValue;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::service::Routes;

const LEADER: Leadership = Leadership {
    is_leader: true,
    leader: None,
    is_heard: true,
    term: 1,
    until: None,
};
const NO_LEADER: Leadership = Leadership {
    is_leader: false,
    ..LEADER
};

fn metadata(name: &HeaderName, value: &[u8]) -> HeaderMap {
    let value = HeaderValue::from_bytes(value);
    value
        .map(|value| (name.clone(), value))
        .into_iter()
        .collect()
}

#[test]
fn a_client_version_must_be_text() {
    let version = |text: &[u8]| {
        let metadata = metadata(&CLIENT_API_VERSION, text);
        client_version(&metadata).map(str::to_owned)
    };
    assert_eq!(client_version(&HeaderMap::new()), Ok(UNKNOWN));
    assert_eq!(version(b"3.7"), Ok("3.7".to_owned()));
    assert_eq!(version(b"\xff\xfe"), Err(Error::InvalidClientApiVersion));
}

#[test]
fn leader_is_required_only_on_request() {
    let lost = |metadata| check_leader(&metadata, || NO_LEADER);
    assert_eq!(lost(HeaderMap::new()), Ok(()));
    assert_eq!(lost(metadata(&REQUIRE_LEADER, b"false")), Ok(()));
    let asked = metadata(&REQUIRE_LEADER, b"true");
    assert_eq!(lost(asked.clone()), Err(Error::NoLeader));
    assert_eq!(check_leader(&asked, || LEADER), Ok(()));
    let follower = Leadership {
        leader: Some(2),
        ..NO_LEADER
    };
    assert_eq!(check_leader(&asked, || follower), Ok(()));
}

#[test]
fn a_learner_serves_its_status_snapshots_and_reads() {
    for path in SERVED_BY_LEARNERS {
        let calls = Arc::new(Calls::new(Duration::MAX));
        assert!(calls.begin(path, None).is_some(), "{path}");
        assert_eq!(check_learner(path, true), Ok(()));
    }
    let put = "/etcdserverpb.KV/Put";
    assert_eq!(check_learner(put, true), Err(Error::NotSupportedForLearner));
    assert_eq!(check_learner(put, false), Ok(()));
}

#[test]
fn web_page_may_call_only_with_real_grpc() {
    for (version, content_type, expected) in [
        (Version::HTTP_2, "application/grpc", false),
        (Version::HTTP_2, "text/plain", true),
        (Version::HTTP_11, "application/grpc", true),
    ] {
        let request = Request::post("/").version(version);
        let request = request.header(CONTENT_TYPE, content_type);
        let mut request = request.body(()).unwrap();
        assert!(!is_from_web_page(&request));
        let origin = HeaderValue::from_static("http://a");
        request.headers_mut().insert(ORIGIN, origin);
        assert_eq!(is_from_web_page(&request), expected);
    }
}

/// Returns middleware with an instance per certificate, and a request for `path` from the tenant
/// `one`.
async fn served(path: &str) -> (CertificateTenancy, Middleware, Request<Body>) {
    let store = Store::Memory(Memory::new());
    let options = Options::default();
    let operators = Instance::open(store.clone(), "default", options.clone());
    let operators = operators.await.unwrap();
    let receiver = ForwardReceiver::default();
    let tenants = CertificateTenancy::new(
        Access::default(),
        Rule::CommonName,
        store,
        options,
        1,
        operators,
        receiver,
    );
    let services: ServiceFactory = Box::new(|_| Routes::default().into());
    let calls = Arc::new(Calls::new(Duration::MAX));
    let front = Middleware::new(Arc::new(tenants.clone()), calls, services);
    let shown = CertificateNames::issued_to("one");
    let origin = Origin {
        shown: Some(Arc::new(shown)),
        ..Origin::default()
    };
    let request = Request::get(path).extension(Arc::new(origin));
    (tenants, front, request.body(Body::empty()).unwrap())
}

#[tokio::test]
async fn forwarding_request_opens_no_instance() {
    let (tenants, mut front, request) = served(forward::PATH).await;
    let response = front.call(request).await.unwrap();
    assert_eq!(response.status(), StatusCode::PRECONDITION_FAILED);
    assert!(tenants.open_instances().await.is_empty());
}

/// Health probes check only the HTTP status.
#[tokio::test]
async fn client_without_instance_is_rejected_in_its_protocol() {
    let (_tenants, mut front, _) = served("/").await;
    for (content_type, status) in [
        ("text/plain", StatusCode::FORBIDDEN),
        ("application/grpc", StatusCode::OK),
    ] {
        let request = Request::get("/health").header(CONTENT_TYPE, content_type);
        let request = request.extension(Arc::new(Origin::default()));
        let response = front.call(request.body(Body::empty()).unwrap()).await;
        assert_eq!(response.unwrap().status(), status);
    }
}

#[tokio::test]
async fn closed_instance_is_dropped() {
    let (tenants, mut front, request) = served("/").await;
    front.call(request).await.unwrap();
    let kept = || front.shared.tenants.read().len();
    assert_eq!(kept(), 1);
    tenants.release("one").await;
    let let_go = async {
        while kept() > 0 {
            yield_now().await;
        }
    };
    timeout(Duration::from_secs(10), let_go).await.unwrap();
}

#[test]
fn own_out_of_range_status_is_unchanged() {
    let status = to_etcd_status(Error::Compacted.into());
    assert_eq!(status.code(), Code::OutOfRange);
    assert_eq!(status.message(), Error::Compacted.to_string());
}

#[test]
fn broken_connection_maps_to_cancelled() {
    let broken = Status::from_error("broken pipe".into());
    assert_eq!(to_etcd_status(broken).code(), Code::Cancelled);
}
