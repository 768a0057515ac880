//! Tests that the checks used by fault drills accept valid histories and reject invalid ones.

use crate::support::history::{Outcome, Recorded, Request, Response};
use crate::support::keyspace::leased_put;
use crate::support::model::Model;
use crate::support::watcher::ResumingWatcher;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::Event;
use std::time::{Duration, Instant};

const LEASE: i64 = 7;

fn put(key: &'static str, lease: i64) -> Request {
    Request::Put(leased_put(key, "", lease))
}

fn end() -> Request {
    Request::Revoke(LeaseRevokeRequest { id: LEASE })
}

/// Returns the events of applying `requests` in order.
fn history(requests: &[Request]) -> Vec<Event> {
    let mut model = Model::default();
    let events = requests.iter().flat_map(|one| model.execute(one).1);
    events.collect()
}

/// Returns a sequential history of `requests`, with revocations recorded as lease expiries.
fn recorded(requests: &[Request]) -> Vec<Recorded> {
    let mut model = Model::default();
    let mut now = Instant::now();
    let record = |request: &Request| {
        let response = model.execute(request).0;
        let (called, returned) = (now, now + Duration::from_millis(1));
        now += Duration::from_millis(2);
        let outcome = match response {
            Response::Revoke => Outcome::Due,
            response => Outcome::Completed(response),
        };
        Recorded {
            request: request.clone(),
            outcome,
            called,
            returned,
        }
    };
    requests.iter().map(record).collect()
}

fn check(events: &[Event], revision: i64, recorded: &[Recorded]) -> Result<usize, String> {
    let report = Model::default().check(events, revision, recorded);
    report.map(|report| report.expired)
}

#[test]
fn accepts_a_lease_that_expires_once() {
    let requests = [
        put("a", LEASE),
        put("b", LEASE),
        put("c", 0),
        end(),
        put("a", 0),
    ];
    let history_records = recorded(&requests);
    assert_eq!(check(&history(&requests), 6, &history_records), Ok(1));
}

#[test]
fn finds_a_lease_that_expires_twice() {
    let twice = [put("a", LEASE), end(), put("a", LEASE), end()];
    let history_records = recorded(&twice[..3]);
    let error = check(&history(&twice), 5, &history_records).unwrap_err();
    assert!(error.contains("a lease that had already ended"), "{error}");
}

#[test]
fn finds_a_lease_that_expires_early() {
    let requests = [put("a", LEASE), end(), put("b", 0)];
    let mut history_records = recorded(&requests);
    history_records[1].called = history_records[2].returned + Duration::from_millis(1);
    let error = check(&history(&requests), 4, &history_records).unwrap_err();
    assert!(error.contains("no request created revision 3"), "{error}");
}

#[test]
fn finds_a_lease_expiry_split_across_revisions() {
    let whole = [put("a", LEASE), put("b", LEASE), end()];
    let history_records = recorded(&whole);
    let mut events = history(&whole);
    if let Some(kv) = events.last_mut().and_then(|event| event.kv.as_mut()) {
        kv.mod_revision += 1;
    }
    let error = check(&events, 5, &history_records).unwrap_err();
    assert!(error.contains("no request created revision 4"), "{error}");
}

#[test]
fn finds_a_lease_that_never_expires() {
    let requests = [put("a", LEASE), end()];
    let history_records = recorded(&requests);
    let error = check(&history(&requests[..1]), 2, &history_records).unwrap_err();
    assert!(error.contains("is over"), "{error}");
}

/// A serializable read may be stale, but must match the state at its revision.
#[test]
fn serializable_reads_must_match_their_revision() {
    let range = |serializable| {
        Request::Range(RangeRequest {
            key: "a".into(),
            serializable,
            ..RangeRequest::default()
        })
    };
    let writes = [put("a", 0), put("b", 0)];
    let events = history(&writes);
    // The response is at revision 1, where `a` does not exist.
    let mut lagging = recorded(&[put("a", 0), put("b", 0), range(true)]);
    lagging[2].outcome = Outcome::Completed(Model::default().execute(&range(true)).0);
    assert!(check(&events, 3, &lagging).is_ok());
    let mut back = lagging.clone();
    back[2].request = range(false);
    let error = check(&events, 3, &back).unwrap_err();
    assert!(error.contains("3 was known before"), "{error}");
    let Outcome::Completed(Response::Range(response)) = &mut lagging[2].outcome else {
        unreachable!()
    };
    response.header = Some(ResponseHeader {
        revision: 2,
        ..ResponseHeader::default()
    });
    let error = check(&events, 3, &lagging).unwrap_err();
    assert!(error.contains("should get"), "{error}");
}

#[test]
fn finds_missing_duplicate_and_reordered_watch_events() {
    let events = history(&[put("a", 0), put("b", 0), put("a", 0)]);
    let seeing = |seen: &[&Event]| {
        let mut watcher = ResumingWatcher::new("\0", "\0");
        let messages = seen.iter().map(|event| WatchResponse {
            header: Some(ResponseHeader {
                revision: 4,
                ..ResponseHeader::default()
            }),
            events: vec![(*event).clone()],
            ..WatchResponse::default()
        });
        let took = Vec::from_iter(messages)
            .into_iter()
            .try_for_each(|message| watcher.take(message));
        took.and_then(|()| watcher.check(&events, 4))
    };
    let [first, second, third] = &events[..] else {
        unreachable!()
    };
    assert_eq!(seeing(&[first, second, third]), Ok(()));
    assert!(seeing(&[first, third]).is_err());
    assert!(seeing(&[first, second]).is_err());
    assert!(seeing(&[first, second, second, third]).is_err());
    assert!(seeing(&[second, first, third]).is_err());
}
