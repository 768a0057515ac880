//! The table of what each client has asked of the server, for `kvtool top`.

use crate::pb::kvtool::admin::v1::ClientUsage;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Instant;

/// The number of clients in the table. Further ones replace the clients that have no connection, or
/// else share one row.
const CLIENTS_MAX: usize = 1024;
/// A longer user name is cut off.
const NAME_BYTES_MAX: usize = 256;

/// The totals of one client.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    pub(crate) requests: AtomicU64,
    pub(crate) received_bytes: AtomicU64,
    pub(crate) sent_bytes: AtomicU64,
    pub(crate) nanoseconds: AtomicU64,
}

/// A client's address, which a Unix socket lacks, and its user name.
type Client = (Option<IpAddr>, String);

/// The clients of one server.
#[derive(Debug, Default)]
pub(crate) struct ClientTable {
    /// The totals of each client, and when a connection last asked for them.
    rows: Mutex<HashMap<Client, (Arc<Usage>, Instant)>>,
    /// The row that clients share when the table is full and all of its clients are connected.
    others: Arc<Usage>,
}

impl ClientTable {
    /// Returns the totals to which a connection adds. The client stays in the table while any
    /// connection holds them.
    pub(crate) fn usage_of(&self, address: Option<IpAddr>, user: &str) -> Arc<Usage> {
        let mut user = user.to_owned();
        while user.len() > NAME_BYTES_MAX {
            user.pop();
        }

        let client = (address, user);
        let mut rows = self.rows.lock();
        if rows.len() >= CLIENTS_MAX && !rows.contains_key(&client) {
            // Only the table itself refers to the totals of a client that has no connection.
            let idle = rows
                .iter()
                .filter(|(_, (usage, _))| Arc::strong_count(usage) == 1);
            let oldest = idle.min_by_key(|(_, (_, last_used))| *last_used);
            let Some(oldest) = oldest.map(|(client, _)| client.clone()) else {
                return self.others.clone();
            };
            rows.remove(&oldest);
        }

        let now = Instant::now();
        let (usage, last_used) = rows.entry(client).or_insert_with(|| (Arc::default(), now));
        *last_used = now;
        usage.clone()
    }

    /// Returns the totals of all clients that have sent anything.
    pub(crate) fn list(&self) -> Vec<ClientUsage> {
        let describe = |address: String, user: &str, usage: &Usage| ClientUsage {
            address,
            user: user.to_owned(),
            requests: usage.requests.load(Relaxed),
            received_bytes: usage.received_bytes.load(Relaxed),
            sent_bytes: usage.sent_bytes.load(Relaxed),
            nanoseconds: usage.nanoseconds.load(Relaxed),
        };

        let rows = self.rows.lock();
        let rows = rows.iter().map(|((address, user), (usage, _))| {
            let address = address.map_or("unix".to_owned(), |address| address.to_string());
            describe(address, user, usage)
        });
        let all = rows.chain([describe("others".to_owned(), "", &self.others)]);
        all.filter(|client| client.requests + client.received_bytes > 0)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_table_replaces_only_clients_without_a_connection() {
        let table = ClientTable::default();
        let call = |user: &str| {
            let usage = table.usage_of(None, user);
            usage.requests.fetch_add(1, Relaxed);
            usage
        };
        let requests = |address: &str, user: &str| {
            let mut all = table.list().into_iter();
            let found = all.find(|it| it.address == address && it.user == user);
            found.map(|it| it.requests)
        };
        let mut open = Vec::from_iter((0..CLIENTS_MAX).map(|user| call(&user.to_string())));
        drop((call("late"), call("7")));
        assert_eq!(requests("others", ""), Some(1));
        assert_eq!(requests("unix", "7"), Some(2));
        open.remove(7);
        call("later");
        assert_eq!(requests("unix", "7"), None);
        assert_eq!(requests("unix", "later"), Some(1));
        assert_eq!(table.list().len(), CLIENTS_MAX + 1);
    }
}
