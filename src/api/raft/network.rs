//! The way to the other members of a group.

use super::stream::Link;
use super::{GOODBYE, Route, Traffic, wire};
use crate::api::transport::dialer::{CONNECT_TIMEOUT, Dialer, failure};
use crate::pb::kvtool::raft::v1::{DescribeRequest, raft_client::RaftClient};
use crate::store::raft::eraftpb::Message;
use crate::store::raft::{Carrier, Members, Outgoing};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tonic::Request;

/// Members that are elsewhere than the record here says, or not in it yet.
const INTRODUCED_MAX: usize = 64;

/// Links to all other members of a group.
pub struct Network {
    dialer: Dialer,
    /// Where states are sent, which the thread of the store must not wait for.
    runtime: Handle,
    links: Mutex<HashMap<u64, Link>>,
    /// Where members say that they are, until the record says so.
    introduced: Mutex<HashMap<u64, Vec<String>>>,
    has_introduced: Notify,
    traffic: Arc<Traffic>,
    expelled: Arc<Notify>,
}

impl Network {
    /// One that reaches nobody yet; made within the runtime that it uses.
    pub fn new(dialer: Dialer, traffic: Arc<Traffic>) -> Self {
        Self {
            dialer,
            runtime: Handle::current(),
            links: Mutex::default(),
            introduced: Mutex::default(),
            has_introduced: Notify::new(),
            traffic,
            expelled: Arc::default(),
        }
    }

    /// Keeps links from the member `id` to the others of its group, until the store is gone. As
    /// long as it has no state, and so knows of nobody, they are those it has `heard` of. True when
    /// one of them says that this member was removed while it could not hear of it.
    pub async fn follow(
        self: Arc<Self>,
        id: u64,
        heard: Members,
        mut members: watch::Receiver<Members>,
    ) -> bool {
        loop {
            let known = members.borrow_and_update().clone();
            let group = match known.members.is_empty() {
                true => &heard,
                false => &known,
            };
            self.connect(id, group, &members);
            tokio::select! {
                changed = members.changed() => if changed.is_err() {
                    return false;
                },
                () = self.has_introduced.notified() => {}
                () = self.expelled.notified() => return true,
            }
        }
    }

    /// A member says where it is. Who was away may not know: it would hear its leader, and never
    /// answer.
    pub(super) fn introduce(&self, member: u64, urls: Vec<String>) {
        let mut introduced = self.introduced.lock();
        if introduced.len() < INTRODUCED_MAX || introduced.contains_key(&member) {
            introduced.insert(member, urls);
            self.has_introduced.notify_one();
        }
    }

    /// The URLs of all other members: those of the record, then those that it does not know yet.
    fn others(&self, id: u64, group: &Members) -> HashMap<u64, Vec<String>> {
        let members = group.members.values();
        let known = members.map(|member| (member.id, member.peer_urls.clone()));
        let mut others: HashMap<_, _> = known.collect();
        let mut introduced = self.introduced.lock();
        introduced.retain(|id, urls| !group.was_removed(*id) && others.get(id) != Some(&*urls));
        for (id, urls) in &*introduced {
            others.entry(*id).or_default().extend_from_slice(urls);
        }
        others.remove(&id);
        others
    }

    fn connect(&self, id: u64, group: &Members, members: &watch::Receiver<Members>) {
        let others = self.others(id, group);
        let mut links = self.links.lock();
        let gone = links.extract_if(|id, _| !others.contains_key(id));
        let gone: Vec<_> = gone.collect();
        for (id, _) in &gone {
            self.traffic.forget(*id);
        }
        if !gone.is_empty() {
            // The last that a removed member is sent tells it so.
            tokio::spawn(async move {
                tokio::time::sleep(GOODBYE).await;
                drop(gone);
            });
        }
        for (to, urls) in others {
            let route = Route {
                cluster_id: group.cluster_id,
                from: id,
                to,
            };
            match links.get(&to) {
                Some(link) => link.moved(urls),
                None => {
                    let (dialer, expelled) = (self.dialer.clone(), self.expelled.clone());
                    let (members, exchange) = (members.clone(), self.traffic.with(to));
                    let link = Link::open(dialer, route, urls, members, exchange, expelled);
                    links.insert(to, link);
                }
            }
        }
    }
}

impl Carrier for Network {
    fn send(&self, message: Message) -> bool {
        let links = self.links.lock();
        let link = links.get(&message.to);
        link.is_some_and(|link| link.send(message))
    }

    fn send_state(&self, state: Outgoing) {
        let links = self.links.lock();
        if let Some(link) = links.get(&state.message().to) {
            self.runtime.spawn(link.send_state(state));
        }
    }

    fn connected_for(&self, id: u64) -> Duration {
        let links = self.links.lock();
        links.get(&id).map_or(Duration::ZERO, Link::open_for)
    }

    fn has_room(&self, id: u64) -> Option<bool> {
        self.links.lock().get(&id)?.has_room()
    }
}

/// Asks the member at a URL who belongs to its group; the error says why it does not answer.
pub async fn describe(dialer: &Dialer, url: &str) -> Result<Members, String> {
    let mut client = RaftClient::new(dialer.open(url).await?);
    let mut request = Request::new(DescribeRequest {});
    request.set_timeout(CONNECT_TIMEOUT);
    let answer = client.describe(request).await;
    let answer = answer.map_err(|status| failure(&status))?;
    Ok(wire::group(answer.into_inner()))
}
