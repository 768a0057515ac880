//! The per-tenant connection limit.

use super::Tenancy;
use crate::memory::{CONNECTION_BYTES, Memory};
use crate::net::transport::listener::Connection;
use std::collections::HashMap;
use std::sync::Arc;

/// A tenant may use `1 / SHARES` of the connection limit, so a client that leaks connections cannot
/// lock out other tenants.
const SHARES: usize = 4;
/// All tenants together leave `1 / RESERVED_SHARES` of the connection limit to the operators.
const RESERVED_SHARES: usize = 16;

/// Counts the connections of each tenant on a set of ports.
pub(crate) struct ConnectionLimiter {
    tenancy: Arc<dyn Tenancy>,
    connections_max: usize,
    memory: Arc<Memory>,
    /// Each connection of a tenant holds one reference.
    all: Arc<()>,
    by_name: HashMap<String, Share>,
}

/// The connections of one tenant.
#[derive(Default)]
struct Share {
    /// Each connection holds one reference.
    held: Arc<()>,
    /// Whether reaching the limit has been logged.
    is_logged: bool,
}

impl Share {
    fn count(&self) -> usize {
        Arc::strong_count(&self.held) - 1
    }
}

impl ConnectionLimiter {
    /// Creates a limiter for ports with a total limit of `connections_max`.
    pub fn new(tenancy: Arc<dyn Tenancy>, connections_max: usize, memory: Arc<Memory>) -> Self {
        Self {
            tenancy,
            connections_max,
            memory,
            all: Arc::default(),
            by_name: HashMap::new(),
        }
    }

    /// Counts a connection until it ends, or closes it if its tenant is at the limit.
    pub fn admit(&mut self, connection: Connection) -> Option<Connection> {
        let Some(name) = self.tenancy.tenant(connection.origin()) else {
            return Some(connection);
        };

        if !self.by_name.contains_key(name) {
            // Remove tenants without connections so that the map stays bounded.
            self.by_name.retain(|_, share| share.count() > 0);
        }
        let share = self.by_name.entry(name.to_owned()).or_default();
        let count = share.count();

        let within_memory = self.memory.pool_bytes() / CONNECTION_BYTES;
        let tenant_max = (self.connections_max.min(within_memory) / SHARES).max(1);
        let all_max = self.connections_max - (self.connections_max / RESERVED_SHARES).max(1);
        let all_count = Arc::strong_count(&self.all) - 1;
        if count < tenant_max && all_count < all_max.max(1) {
            // A tenant that hovers around the limit is not logged again until it drops to half of
            // it.
            if count <= tenant_max / 2 {
                share.is_logged = false;
            }
            return Some(connection.holding([share.held.clone(), self.all.clone()]));
        }

        if !share.is_logged {
            share.is_logged = true;
            tracing::warn!(
                name,
                connections = count,
                of_all_tenants = all_count,
                "tenant reached its connection limit; closing new connections"
            );
        }
        None
    }
}
