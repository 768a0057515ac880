use super::*;
use tonic::codegen::http::{HeaderName, HeaderValue};

type Header = (&'static str, &'static str);

const GO: Header = ("client-api-version", "3.7");
const KVTOOL: Header = ("user-agent", "kvtool/1");
const GATEWAY: Header = (FROM_GATEWAY, "1");
const UNKNOWN: Header = ("user-agent", "grpc-python");
const HAS_LEADER: Header = ("hasleader", "true");

const PUT: &str = "/etcdserverpb.KV/Put";
const GRANT: &str = "/etcdserverpb.Lease/LeaseGrant";
const LOCK: &str = "/v3lockpb.Lock/Lock";
const WATCH: &str = "/etcdserverpb.Watch/Watch";
const LOGIN: &str = "/etcdserverpb.Auth/Authenticate";
const STATUS: &str = "/etcdserverpb.Maintenance/Status";
const SNAPSHOT: &str = "/etcdserverpb.Maintenance/Snapshot";

const OUTAGES: [Outage; 2] = [Outage::NotOpen, Outage::CutOff];
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
const MINUTE: Duration = Duration::from_secs(60);

fn facts(path: &str, headers: &[Header]) -> CallFacts {
    let mut metadata = HeaderMap::new();
    for (name, value) in headers {
        let name = HeaderName::from_static(name);
        metadata.insert(name, HeaderValue::from_static(value));
    }
    CallFacts::of(path, &metadata)
}

fn decision(outage: Outage, path: &str, headers: &[Header]) -> Decision {
    decide(outage, facts(path, headers).linearizable(), REQUEST_TIMEOUT)
}

/// Returns the error of a refusal whose reason is `NoLeader`.
fn refusal(outage: Outage, path: &str, headers: &[Header]) -> Option<Error> {
    let decision = decision(outage, path, headers);
    decision.is_refused.then(|| decision.error(Error::NoLeader))
}

#[test]
fn go_client_is_sent_to_its_next_endpoint() {
    for outage in OUTAGES {
        for path in [PUT, TXN, GRANT, RENEWALS, LOCK, LOGIN] {
            let error = refusal(outage, path, &[GO]);
            assert_eq!(error, Some(no_connection()), "{outage:?} {path}");
        }
        assert_eq!(refusal(outage, RANGE, &[GO]), Some(Error::NoLeader));
    }
}

#[test]
fn attempts_of_go_client_outlast_the_wait_that_etcd_allows() {
    let all_attempts = |outage, path| decision(outage, path, &[GO]).delay * GO_ATTEMPTS;
    for outage in OUTAGES {
        for path in [RANGE, GRANT, LOCK, LOGIN] {
            assert!(all_attempts(outage, path) > MINUTE, "{outage:?} {path}");
        }
    }
    for path in [PUT, TXN] {
        assert!(all_attempts(Outage::NotOpen, path) > MINUTE);
        assert_eq!(all_attempts(Outage::CutOff, path), REQUEST_TIMEOUT);
    }
}

#[test]
fn attempts_of_go_client_last_until_its_deadline_and_leave_time_for_another_server() {
    for timeout in [500, 2000, 5000, 30_000, 50_000].map(Duration::from_millis) {
        let delay_with = |left| {
            let mut call = facts(RANGE, &[GO]).linearizable();
            call.timeout = Some(left);
            decide(Outage::CutOff, call, REQUEST_TIMEOUT).delay
        };
        let left = (0..GO_ATTEMPTS).fold(timeout, |left, _| left.saturating_sub(delay_with(left)));
        assert!(left.is_zero(), "{timeout:?}");
    }

    let hurried = decision(Outage::CutOff, RANGE, &[GO, ("grpc-timeout", "500m")]);
    assert_eq!(hurried.delay, GO_DELAY_MIN);
}

#[tokio::test(start_paused = true)]
async fn only_the_first_minute_of_an_outage_slows_clients() {
    let timer = OutageTimer::default();
    let attempt = async || {
        let call = timer.record(facts(RANGE, &[GO]).linearizable());
        let delay = decide(Outage::CutOff, call, REQUEST_TIMEOUT).delay;
        tokio::time::sleep(delay).await;
        delay
    };

    for _outage in 0..2 {
        let began = Instant::now();
        for _ in 0..GO_ATTEMPTS {
            attempt().await;
        }
        assert!(began.elapsed() > MINUTE + Duration::from_secs(5));

        while began.elapsed() < OUTAGE_MAX {
            attempt().await;
        }
        assert_eq!(attempt().await, GO_DELAY_MIN);
        tokio::time::sleep(OUTAGE_GAP).await;
    }
}

#[test]
fn streams_move_on_before_their_leases_end() {
    for outage in OUTAGES {
        assert_eq!(decision(outage, RENEWALS, &[GO]).delay, GO_DELAY_MIN);
    }

    let end = |headers| facts(RENEWALS, headers).end_of_renewals();
    assert_eq!(end(&[GO, HAS_LEADER]), Some(no_connection()));
    assert_eq!(end(&[KVTOOL]), Some(Error::NoLeader));
    assert_eq!(end(&[UNKNOWN, HAS_LEADER]), Some(Error::NoLeader));
    assert_eq!(end(&[UNKNOWN]), None);
}

#[test]
fn call_that_its_client_would_not_repeat_waits_for_a_leader() {
    for (path, client) in [(PUT, UNKNOWN), (RANGE, GATEWAY), (RANGE_STREAM, GO)] {
        let decision = decision(Outage::CutOff, path, &[client]);
        assert!(!decision.is_refused, "{path}");
        assert_eq!(decision.delay, REQUEST_TIMEOUT, "{path}");
    }
    let on_starting_server = decision(Outage::NotOpen, PUT, &[GATEWAY]);
    assert_eq!(on_starting_server.delay, REQUEST_TIMEOUT);
}

#[test]
fn call_that_requires_a_leader_fails_at_once_only_on_a_running_server() {
    for client in [GO, KVTOOL, GATEWAY, UNKNOWN] {
        for path in [PUT, RANGE, WATCH] {
            let headers = [client, HAS_LEADER];
            let error = refusal(Outage::CutOff, path, &headers);
            assert_eq!(error, Some(Error::NoLeader));
            assert!(decision(Outage::CutOff, path, &headers).delay.is_zero());
        }
    }
    let error = refusal(Outage::NotOpen, PUT, &[GO, HAS_LEADER]);
    assert_eq!(error, Some(no_connection()));
}

#[test]
fn only_a_running_server_serves_old_keys() {
    for path in [RANGE, RANGE_STREAM, TXN, WATCH] {
        let undecoded = facts(path, &[KVTOOL]);
        assert!(!decide(Outage::CutOff, undecoded, REQUEST_TIMEOUT).is_refused);
        assert!(decide(Outage::NotOpen, undecoded, REQUEST_TIMEOUT).is_refused);
    }
    assert!(decide(Outage::CutOff, facts(PUT, &[KVTOOL]), REQUEST_TIMEOUT).is_refused);
}

#[test]
fn operator_gets_the_status_and_a_snapshot() {
    for outage in OUTAGES {
        for path in [LOGIN, STATUS, SNAPSHOT, "/livez"] {
            assert_eq!(refusal(outage, path, &[KVTOOL]), None, "{outage:?} {path}");
        }
        assert_eq!(refusal(outage, LOGIN, &[UNKNOWN]), None);
        assert_eq!(refusal(outage, STATUS, &[GO]), None);
    }
    assert!(refusal(Outage::NotOpen, SNAPSHOT, &[GO]).is_some());
}
