//! How many of a server's connections one tenant may have.

use super::Tenancy;
use crate::api::transport::listener::Connection;
use std::collections::HashMap;
use std::sync::Arc;

/// One tenant may have one in so many of the connections that there may be: a client that leaks them is not to shut out
/// the other tenants.
const SHARES: usize = 4;

/// The connections of the tenants who share some ports.
pub(crate) struct Shares {
    tenancy: Arc<dyn Tenancy>,
    each_max: usize,
    by_name: HashMap<String, Share>,
}

/// Those of one tenant.
#[derive(Default)]
struct Share {
    /// Held once by each connection.
    held: Arc<()>,
    /// Whether the log has said that there are as many as may be.
    is_told: bool,
}

impl Share {
    fn count(&self) -> usize {
        Arc::strong_count(&self.held) - 1
    }
}

impl Shares {
    /// Of ports that have so many connections open at most.
    pub fn new(tenancy: Arc<dyn Tenancy>, connections_max: usize) -> Self {
        Self {
            tenancy,
            each_max: (connections_max / SHARES).max(1),
            by_name: HashMap::new(),
        }
    }

    /// Counts a connection until it ends; closes it if its tenant has as many as he may.
    pub fn admit(&mut self, connection: Connection) -> Option<Connection> {
        let Some(name) = self.tenancy.tenant(connection.origin()) else {
            return Some(connection);
        };
        if !self.by_name.contains_key(name) {
            // Else there would be no end of those who came once.
            self.by_name.retain(|_, share| share.count() > 0);
        }
        let share = self.by_name.entry(name.to_owned()).or_default();
        let count = share.count();
        if count < self.each_max {
            // Who is at the bound for long is now and then below it, which is no news.
            share.is_told &= count > self.each_max / 2;
            return Some(connection.holding(share.held.clone()));
        }
        if !std::mem::replace(&mut share.is_told, true) {
            tracing::warn!(
                name,
                connections = self.each_max,
                "the tenant has as many connections as he may, further ones are closed"
            );
        }
        None
    }
}
