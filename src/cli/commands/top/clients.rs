//! The busiest clients, from the totals that kvtool servers keep.

use crate::output::round;
use crate::pb::kvtool::admin::v1::ClientUsage;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};

/// The number of clients in a sample.
const CLIENTS_MAX: usize = 20;

/// The counters of each user at each address.
#[derive(Debug, Default)]
pub struct Totals(HashMap<ClientId, Counters>);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct ClientId {
    address: String,
    user: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Counters {
    requests: u64,
    received_bytes: u64,
    sent_bytes: u64,
    /// The time that the unary requests took.
    nanoseconds: u64,
}

/// What one user at one address asked for during an interval.
#[derive(Debug, Serialize)]
pub struct Client {
    pub address: String,
    pub user: String,
    pub requests_per_second: f64,
    pub received_bytes_per_second: u64,
    pub sent_bytes_per_second: u64,
    /// The seconds that its unary requests took per second, which is their mean number in progress.
    pub load: f64,
}

impl Counters {
    /// Returns the growth since `before`, or `None` if a counter has shrunk.
    fn checked_sub(self, before: Self) -> Option<Self> {
        Some(Self {
            requests: self.requests.checked_sub(before.requests)?,
            received_bytes: self.received_bytes.checked_sub(before.received_bytes)?,
            sent_bytes: self.sent_bytes.checked_sub(before.sent_bytes)?,
            nanoseconds: self.nanoseconds.checked_sub(before.nanoseconds)?,
        })
    }

    fn saturating_add(self, other: Self) -> Self {
        Self {
            requests: self.requests.saturating_add(other.requests),
            received_bytes: self.received_bytes.saturating_add(other.received_bytes),
            sent_bytes: self.sent_bytes.saturating_add(other.sent_bytes),
            nanoseconds: self.nanoseconds.saturating_add(other.nanoseconds),
        }
    }

    /// Returns the three measures by which clients are ranked: requests, bytes and time.
    fn measures(self) -> [f64; 3] {
        let bytes = self.received_bytes.saturating_add(self.sent_bytes);
        [self.requests, bytes, self.nanoseconds].map(|count| count as f64)
    }
}

impl Totals {
    /// Collects the rows of one server.
    pub fn of(clients: Vec<ClientUsage>) -> Self {
        let row = |usage: ClientUsage| {
            let counters = Counters {
                requests: usage.requests,
                received_bytes: usage.received_bytes,
                sent_bytes: usage.sent_bytes,
                nanoseconds: usage.nanoseconds,
            };
            let id = ClientId {
                address: usage.address,
                user: usage.user,
            };
            (id, counters)
        };
        Self(clients.into_iter().map(row).collect())
    }

    /// Returns the growth since `before`. If a client is new, or its counters have shrunk because
    /// they have started again at zero, all that they show is growth.
    pub fn since(&self, before: &Self) -> Self {
        let mut growth = HashMap::new();
        for (id, now) in &self.0 {
            let difference = before.0.get(id).and_then(|then| now.checked_sub(*then));
            growth.insert(id.clone(), difference.unwrap_or(*now));
        }
        Self(growth)
    }

    /// Adds the totals of another server.
    pub fn add(&mut self, other: Self) {
        for (id, added) in other.0 {
            let total = self.0.entry(id).or_default();
            *total = total.saturating_add(added);
        }
    }

    /// Returns the rates of the busiest clients, given that these totals grew within `seconds`.
    ///
    /// Clients are ranked by their largest share of any measure. So one list that causes 90% of the
    /// bytes ranks above a client that makes 60% of the requests.
    pub fn busiest(self, seconds: f64) -> Vec<Client> {
        // The sums start at 1, so that a share never divides by zero.
        let mut sums = [1.0_f64; 3];
        for counters in self.0.values() {
            for (sum, measured) in sums.iter_mut().zip(counters.measures()) {
                *sum += measured;
            }
        }
        let largest_share = |counters: &Counters| {
            let shares = counters.measures().into_iter().zip(sums);
            shares.fold(0.0_f64, |most, (measured, sum)| most.max(measured / sum))
        };

        // The sort is stable, so clients with equal shares stay ordered by address and user.
        let mut clients = Vec::from_iter(BTreeMap::from_iter(self.0));
        clients.retain(|(_, counters)| *counters != Counters::default());
        clients.sort_by(|(_, a), (_, b)| largest_share(b).total_cmp(&largest_share(a)));
        clients.truncate(CLIENTS_MAX);

        let per_second = |total: u64| total as f64 / seconds;
        let rates = |(id, counters): (ClientId, Counters)| Client {
            address: id.address,
            user: id.user,
            requests_per_second: round(per_second(counters.requests), 2),
            received_bytes_per_second: per_second(counters.received_bytes) as u64,
            sent_bytes_per_second: per_second(counters.sent_bytes) as u64,
            load: round(per_second(counters.nanoseconds) / 1e9, 3),
        };
        clients.into_iter().map(rates).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn totals(rows: &[(&str, [u64; 4])]) -> Totals {
        let row = |(user, numbers): &(&str, [u64; 4])| {
            let [requests, received_bytes, sent_bytes, nanoseconds] = *numbers;
            let id = ClientId {
                address: String::new(),
                user: (*user).to_owned(),
            };
            (
                id,
                Counters {
                    requests,
                    received_bytes,
                    sent_bytes,
                    nanoseconds,
                },
            )
        };
        Totals(rows.iter().map(row).collect())
    }

    #[test]
    fn one_large_list_outranks_many_small_requests() {
        let before = totals(&[("idle", [5; 4]), ("restarted", [900; 4]), ("many", [1; 4])]);
        let now = [
            ("idle", [5; 4]),
            ("restarted", [100, 1, 1, 1]),
            ("many", [201, 2, 2, 2]),
            ("list", [1, 1, 9000, 1]),
        ];
        let busiest = totals(&now).since(&before).busiest(2.0);
        let rates = busiest.iter().map(|it| (&*it.user, it.requests_per_second));
        let expected = [("list", 0.5), ("many", 100.0), ("restarted", 50.0)];
        assert_eq!(Vec::from_iter(rates), expected);
    }
}
