//! A small sequential model of an etcd keyspace.

use super::history::{Request, Response, covers};
use bytes::Bytes;
use kvtool::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use kvtool::pb::etcdserverpb::request_op::Request as OpRequest;
use kvtool::pb::etcdserverpb::response_op::Response as OpResponse;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::{Event, KeyValue, event::EventType};
use std::collections::BTreeMap;

/// A keyspace at a revision.
#[derive(Debug, Clone)]
pub struct Model {
    revision: i64,
    live: BTreeMap<Bytes, KeyValue>,
}

impl Default for Model {
    fn default() -> Self {
        Self {
            revision: 1,
            live: BTreeMap::new(),
        }
    }
}

impl Model {
    /// Returns the current revision.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Returns the live keys in order.
    pub fn live(&self) -> Vec<KeyValue> {
        self.live.values().cloned().collect()
    }

    /// Applies a request and returns its response and its watch events.
    pub fn execute(&mut self, request: &Request) -> (Response, Vec<Event>) {
        let mut events = Vec::new();
        let mut response = match request {
            Request::Put(request) => Response::Put(self.put(request, &mut events)),
            Request::Delete(request) => Response::Delete(self.delete(request, &mut events)),
            Request::Range(request) => Response::Range(self.range(request)),
            Request::Revoke(request) => {
                self.revoke(request.id, &mut events);
                Response::Revoke
            }
            Request::Txn(request) => Response::Txn(self.txn(request, &mut events)),
        };

        if !events.is_empty() {
            self.revision += 1;
        }

        let header = Some(ResponseHeader {
            revision: self.revision,
            ..ResponseHeader::default()
        });
        match &mut response {
            Response::Put(inner) => inner.header = header,
            Response::Delete(inner) => inner.header = header,
            Response::Txn(inner) => inner.header = header,
            Response::Range(inner) => inner.header = header,
            Response::Revoke => {}
        }
        (response, events)
    }

    fn revoke(&mut self, lease: i64, events: &mut Vec<Event>) {
        let leased = self.live.values().filter(|kv| kv.lease == lease);
        let keys = Vec::from_iter(leased.map(|kv| kv.key.clone()));
        for key in &keys {
            self.delete_key(key, events);
        }
    }

    fn txn(&mut self, request: &TxnRequest, events: &mut Vec<Event>) -> TxnResponse {
        let succeeded = request.compare.iter().all(|compare| self.holds(compare));
        let branch = if succeeded {
            &request.success
        } else {
            &request.failure
        };

        let mut responses = Vec::new();
        for operation in branch {
            let response = match &operation.request {
                Some(OpRequest::RequestPut(put)) => OpResponse::ResponsePut(self.put(put, events)),
                Some(OpRequest::RequestDeleteRange(delete)) => {
                    OpResponse::ResponseDeleteRange(self.delete(delete, events))
                }
                Some(OpRequest::RequestRange(range)) => {
                    OpResponse::ResponseRange(self.range(range))
                }
                other => panic!("not an operation of a flat transaction: {other:?}"),
            };
            responses.push(ResponseOp {
                response: Some(response),
            });
        }

        TxnResponse {
            header: None,
            succeeded,
            responses,
        }
    }

    fn put(&mut self, request: &PutRequest, events: &mut Vec<Event>) -> PutResponse {
        let revision = self.revision + 1;
        let previous = self.live.get(&request.key).cloned();
        let kv = KeyValue {
            key: request.key.clone(),
            value: request.value.clone(),
            lease: request.lease,
            mod_revision: revision,
            create_revision: previous.as_ref().map_or(revision, |kv| kv.create_revision),
            version: previous.as_ref().map_or(0, |kv| kv.version) + 1,
        };

        self.live.insert(request.key.clone(), kv.clone());
        events.push(Event {
            r#type: EventType::Put as i32,
            kv: Some(kv),
            prev_kv: previous.clone(),
        });

        PutResponse {
            header: None,
            prev_kv: if request.prev_kv { previous } else { None },
        }
    }

    fn delete(
        &mut self,
        request: &DeleteRangeRequest,
        events: &mut Vec<Event>,
    ) -> DeleteRangeResponse {
        let mut previous = Vec::new();
        for key in self.keys(&request.key, &request.range_end) {
            previous.push(self.delete_key(&key, events));
        }

        DeleteRangeResponse {
            header: None,
            deleted: previous.len() as i64,
            prev_kvs: if request.prev_kv {
                previous
            } else {
                Vec::new()
            },
        }
    }

    fn delete_key(&mut self, key: &Bytes, events: &mut Vec<Event>) -> KeyValue {
        let previous = self.live.remove(key).expect("only live keys are deleted");
        events.push(Event {
            r#type: EventType::Delete as i32,
            kv: Some(KeyValue {
                key: key.clone(),
                mod_revision: self.revision + 1,
                ..KeyValue::default()
            }),
            prev_kv: Some(previous.clone()),
        });
        previous
    }

    fn range(&self, request: &RangeRequest) -> RangeResponse {
        let keys = self.keys(&request.key, &request.range_end);
        RangeResponse {
            header: None,
            count: keys.len() as i64,
            more: false,
            kvs: keys.iter().map(|key| self.live[key].clone()).collect(),
        }
    }

    fn keys(&self, key: &Bytes, range_end: &Bytes) -> Vec<Bytes> {
        let covered = self.live.keys().filter(|live| covers(key, range_end, live));
        covered.cloned().collect()
    }

    fn holds(&self, compare: &Compare) -> bool {
        let kv = self.live.get(&compare.key);
        let number = |field: fn(&KeyValue) -> i64| kv.map_or(0, field);
        let order = match (compare.target(), &compare.target_union) {
            (CompareTarget::Version, Some(TargetUnion::Version(than))) => {
                number(|kv| kv.version).cmp(than)
            }
            (CompareTarget::Create, Some(TargetUnion::CreateRevision(than))) => {
                number(|kv| kv.create_revision).cmp(than)
            }
            (CompareTarget::Mod, Some(TargetUnion::ModRevision(than))) => {
                number(|kv| kv.mod_revision).cmp(than)
            }
            (CompareTarget::Value, Some(TargetUnion::Value(than))) => match kv {
                Some(kv) => kv.value.cmp(than),
                None => return false,
            },
            other => panic!("the model does not know {other:?}"),
        };

        match compare.result() {
            CompareResult::Equal => order.is_eq(),
            CompareResult::NotEqual => order.is_ne(),
            CompareResult::Greater => order.is_gt(),
            CompareResult::Less => order.is_lt(),
        }
    }
}
