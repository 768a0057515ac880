//! The table of faults, and their pairs. Server 0 leads when the first fault begins.

use Fault::*;
use std::fmt;

pub const SERVERS: usize = 3;

/// A fault of the server with that number, or of FoundationDB.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Fault {
    /// The server gets no packets from FoundationDB.
    NoStore(usize),
    /// The server reaches FoundationDB, but no other server.
    NoPeers(usize),
    Freeze(usize),
    Kill(usize),
    /// Another program has left FoundationDB little more than its reserve.
    Full,
    Locked,
    /// The client libraries have followed a change of the coordinators.
    NewCoordinators,
    Paused,
}

impl Fault {
    /// Returns all faults. Those of a pair begin in this order, and also end in it.
    pub fn all() -> Vec<Self> {
        let mut all = Vec::new();
        for kind in [NoStore, NoPeers, Freeze, Kill] {
            all.extend((0..SERVERS).map(kind));
        }
        all.extend([Full, NewCoordinators, Locked, Paused]);
        all
    }

    fn server(self) -> Option<usize> {
        match self {
            NoStore(server) | NoPeers(server) | Freeze(server) | Kill(server) => Some(server),
            Full | Locked | NewCoordinators | Paused => None,
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = format!("{self:?}").replace('(', "@").replace(')', "");
        formatter.write_str(&name)
    }
}

/// One run of a new cluster. Its name is, for example, `Freeze@0+Full`.
#[derive(Clone)]
pub struct Scenario {
    pub faults: Vec<Fault>,
}

impl Scenario {
    pub fn all() -> Vec<Self> {
        let faults = Fault::all();
        let mut all = Vec::new();
        for (index, &first) in faults.iter().enumerate() {
            all.push(vec![first]);
            all.extend(
                faults[index + 1..]
                    .iter()
                    .map(|&second| vec![first, second]),
            );
        }

        all.retain(|faults| match faults[..] {
            // The end of the first fault would need what the second one has taken away.
            [Freeze(frozen), Kill(killed)] if frozen == killed => false,
            [Locked, Paused] => false,
            // The followers are alike, so a scenario that names follower 2 first repeats another one.
            _ => {
                let mut servers = faults.iter().filter_map(|fault| fault.server());
                servers.find(|server| *server != 0) != Some(2)
            }
        });
        Vec::from_iter(all.into_iter().map(|faults| Self { faults }))
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let faults = Vec::from_iter(self.faults.iter().map(Fault::to_string));
        formatter.write_str(&faults.join("+"))
    }
}
