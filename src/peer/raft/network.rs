//! Outgoing connections to the other cluster members.
//!
//! A link normally takes its URLs from the membership. But a member that was offline has an old
//! membership, which may lack the current leader or hold that leader's former URLs. It can only
//! learn the new membership from that leader, and for that it must reply. So each member announces
//! its own URLs when it opens a stream, and the recipient uses them until its membership has them.

use super::link::Link;
use super::pull::{Inbox, Offer};
use super::stream::Caller;
use super::{Described, REMOVAL_GRACE, Route, Traffic};
use crate::net::transport::dialer::Dialer;
use crate::store::raft::eraftpb::Message;
use crate::store::raft::{Members, Outgoing, RaftTransport};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};

/// Maximum number of tracked members whose announced URLs differ from, or are missing in, the local
/// membership.
const INTRODUCED_MAX: usize = 64;

/// The links to all other cluster members.
pub struct Network {
    pub(super) dialer: Dialer,
    /// Runs snapshot transfers, which must not block the store's thread.
    runtime: Handle,
    links: Mutex<HashMap<u64, Link>>,
    /// The URLs that members have announced, kept until the membership contains them.
    introduced: Mutex<HashMap<u64, Vec<String>>>,
    /// Notified when a member has announced its URLs.
    has_introduced: Notify,
    traffic: Arc<Traffic>,
    /// Notified when a peer reports that this member has been removed.
    removed: Arc<Notify>,
    pub(super) inbox: Inbox,
}

impl Network {
    /// Creates a network without links. Must be called within the tokio runtime that it will use.
    pub fn new(dialer: Dialer, traffic: Arc<Traffic>) -> Self {
        Self {
            dialer,
            runtime: Handle::current(),
            links: Mutex::default(),
            introduced: Mutex::default(),
            has_introduced: Notify::new(),
            traffic,
            removed: Arc::default(),
            inbox: Inbox::default(),
        }
    }

    /// Maintains links from member `id` to its peers until the store closes. While the member has
    /// no state, and so no membership, it uses the members in `heard`.
    ///
    /// Returns true if a peer reports that this member was removed while it was unreachable.
    pub async fn follow(
        self: Arc<Self>,
        id: u64,
        heard: Members,
        mut members: watch::Receiver<Members>,
    ) -> bool {
        loop {
            let known = members.borrow_and_update().clone();
            let cluster = if known.members.is_empty() {
                &heard
            } else {
                &known
            };
            self.update_links(id, cluster, &members);

            tokio::select! {
                changed = members.changed() => if changed.is_err() {
                    return false;
                },
                () = self.has_introduced.notified() => {}
                () = self.removed.notified() => return true,
            }
        }
    }

    /// Records the URLs that a member announces. Without them, a member that was offline could
    /// receive messages from its leader but never reply.
    pub(super) fn introduce(&self, member: u64, urls: Vec<String>) {
        let mut introduced = self.introduced.lock();
        if introduced.len() < INTRODUCED_MAX || introduced.contains_key(&member) {
            introduced.insert(member, urls);
            self.has_introduced.notify_one();
        }
    }

    /// Passes on a stream that `member` has opened for its messages. Without a link to that member,
    /// the stream ends.
    pub(super) fn offer(&self, member: u64, offer: Offer) {
        if let Some(link) = self.links.lock().get(&member) {
            link.offer(offer);
        }
    }

    /// Returns the URLs of all members but `id`: those in the membership, followed by any announced
    /// ones. It first forgets the announcements that the membership has made unnecessary.
    fn refresh_peer_urls(&self, id: u64, cluster: &Members) -> HashMap<u64, Vec<String>> {
        let members = cluster.members.values();
        let known = members.map(|member| (member.id, member.peer_urls.clone()));
        let mut others: HashMap<_, _> = known.collect();

        let mut introduced = self.introduced.lock();
        introduced.retain(|id, urls| !cluster.was_removed(*id) && others.get(id) != Some(&*urls));
        for (id, urls) in &*introduced {
            others.entry(*id).or_default().extend_from_slice(urls);
        }
        others.remove(&id);
        others
    }

    /// Opens, updates and closes links, so that member `id` has one to each other member.
    fn update_links(&self, id: u64, cluster: &Members, members: &watch::Receiver<Members>) {
        let others = self.refresh_peer_urls(id, cluster);
        let mut links = self.links.lock();

        let gone = links.extract_if(|id, _| !others.contains_key(id));
        let gone: Vec<_> = gone.collect();
        for (id, _) in &gone {
            self.traffic.forget(*id);
        }
        if !gone.is_empty() {
            // Keep the link briefly, because the last messages inform the member of its removal.
            crate::runtime::task::spawn(async move {
                tokio::time::sleep(REMOVAL_GRACE).await;
                drop(gone);
            });
        }

        for (to, urls) in others {
            let route = Route {
                cluster_id: cluster.cluster_id,
                from: id,
                to,
            };
            match links.get(&to) {
                Some(link) => link.set_urls(urls),
                None => {
                    let caller = Caller {
                        dialer: self.dialer.clone(),
                        route,
                        members: members.clone(),
                        removed: self.removed.clone(),
                    };
                    let link = Link::open(caller, urls, self.inbox.clone(), self.traffic.with(to));
                    links.insert(to, link);
                }
            }
        }
    }
}

impl RaftTransport for Network {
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

/// Fetches the cluster membership from the member at `url`.
///
/// # Errors
///
/// Returns the reason if the member cannot be reached or the call fails.
pub async fn describe(dialer: &Dialer, url: &str) -> Result<Members, String> {
    Ok(Described::fetch(dialer, url, None).await?.cluster)
}
