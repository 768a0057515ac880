//! The busiest clients, from the totals that kvtool servers keep.

use crate::output::round;
use crate::pb::kvtool::admin::v1::ClientUsage;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};

/// The number of clients in a sample.
const CLIENTS_MAX: usize = 20;

/// The requests, received bytes, sent bytes and nanoseconds of each user at each address.
#[derive(Debug, Default)]
pub struct Totals(HashMap<(String, String), [u64; 4]>);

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

impl Totals {
    /// Collects the rows of one server.
    pub fn of(clients: Vec<ClientUsage>) -> Self {
        let row = |usage: ClientUsage| {
            let numbers = [
                usage.requests,
                usage.received_bytes,
                usage.sent_bytes,
                usage.nanoseconds,
            ];
            ((usage.address, usage.user), numbers)
        };
        Self(clients.into_iter().map(row).collect())
    }

    /// Returns the growth since `before`. A client whose totals have shrunk has started again.
    pub fn since(&self, before: &Self) -> Self {
        let growth = |(client, now): (&(String, String), &[u64; 4])| {
            let is_earlier =
                |earlier: &&[u64; 4]| earlier.iter().zip(now).all(|(then, now)| then <= now);
            let then = before.0.get(client).filter(is_earlier).unwrap_or(&[0; 4]);
            (
                client.clone(),
                std::array::from_fn(|index| now[index] - then[index]),
            )
        };
        Self(self.0.iter().map(growth).collect())
    }

    /// Adds the totals of another server.
    pub fn add(&mut self, other: Self) {
        for (client, added) in other.0 {
            for (total, added) in self.0.entry(client).or_default().iter_mut().zip(added) {
                *total = total.saturating_add(added);
            }
        }
    }

    /// Returns the clients that lead by requests, by bytes or by time, if these totals grew within
    /// `seconds`. The client with the largest share of any measure comes first.
    pub fn busiest(self, seconds: f64) -> Vec<Client> {
        let measures = |[requests, received, sent, time]: [u64; 4]| {
            [requests, received.saturating_add(sent), time].map(|count| count as f64)
        };
        let all = self.0.values().map(|numbers| measures(*numbers));
        // The sums start at 1, so that a share never divides by zero.
        let sums = all.fold([1.0; 3], |sums, measured| {
            std::array::from_fn(|index| sums[index] + measured[index])
        });

        let share = |numbers: &[u64; 4]| {
            let shares = measures(*numbers).into_iter().zip(sums);
            shares.fold(0.0, |most, (measured, sum)| f64::max(most, measured / sum))
        };

        let sorted = BTreeMap::from_iter(self.0).into_iter();
        let mut clients = Vec::from_iter(sorted.filter(|(_, numbers)| *numbers != [0; 4]));
        clients.sort_by(|(_, a), (_, b)| share(b).total_cmp(&share(a)));
        clients.truncate(CLIENTS_MAX);

        let rates = |((address, user), numbers): ((String, String), [u64; 4])| {
            let [requests, received, sent, time] = numbers.map(|total| total as f64 / seconds);
            Client {
                address,
                user,
                requests_per_second: round(requests, 2),
                received_bytes_per_second: received as u64,
                sent_bytes_per_second: sent as u64,
                load: round(time / 1e9, 3),
            }
        };
        clients.into_iter().map(rates).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn totals(rows: &[(&str, [u64; 4])]) -> Totals {
        let row = |(user, numbers): &(&str, _)| ((String::new(), user.to_string()), *numbers);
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
