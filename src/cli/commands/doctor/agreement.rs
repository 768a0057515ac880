//! Finds out whether the members have the same data.

use super::Report;
use crate::cli::commands::check::cluster::hash;
use crate::cli::commands::top::member::STEP_TIMEOUT;
use crate::client::header;
use crate::client::kine::HEALTH_KEY;
use crate::client::survey::Reached;
use std::time::Duration;
use tokio::time::timeout;

pub enum Difference {
    /// The revisions of two linearizable reads, of which the later one is lower.
    Revisions([(String, i64); 2]),
    /// The hash of each member at a revision.
    Hashes(i64, Vec<(String, u32)>),
}

/// Compares the revisions of the named servers and, if there is a time limit for them, their hashes.
pub async fn compare(
    servers: &[(String, Reached)],
    hash_time: Option<Duration>,
    report: &mut Report,
) {
    // Read from every member in turn, twice, so that each one is read after all the others. In a
    // healthy cluster, a linearizable read never returns a lower revision than an earlier one.
    let mut reads = Vec::<(String, i64)>::new();
    for (name, server) in servers.iter().chain(servers) {
        let read = timeout(STEP_TIMEOUT, header(&mut server.client.clone(), HEALTH_KEY)).await;
        if let Ok(Ok(header)) = read {
            reads.push((name.clone(), header.revision));
        }
    }
    let goes_back = |neighbors: &&[(String, i64)]| matches!(neighbors, [(_, earlier), (_, later)] if later < earlier);
    if let Some([earlier, later]) = reads.windows(2).find(goes_back) {
        report.difference = Some(Difference::Revisions([earlier.clone(), later.clone()]));
        return;
    }

    let unchecked = "whether the members have the same data: see `kvtool check`".to_owned();
    if reads.len() < 2 * servers.len() {
        return report.not_checked.push(unchecked);
    }
    let (Some(limit), Some(&(_, revision))) = (hash_time, reads.first()) else {
        return;
    };

    let mut hashes = Vec::new();
    let mut first_basis = None;
    // The members take turns, because each reads all of its data.
    for (name, server) in servers {
        let Ok(Ok(response)) = timeout(limit, hash(server, revision)).await else {
            return report.not_checked.push(unchecked);
        };
        // Hashes are comparable only if the members have the same compacted revision and version.
        let basis = (response.compact_revision, &server.status.version);
        // If the revision is compacted, the member may have hashed its latest one instead.
        let has_moved = response.compact_revision >= revision
            && response.header.unwrap_or_default().revision != revision;
        let expected_basis = *first_basis.get_or_insert(basis);
        if has_moved || basis != expected_basis {
            return report.not_checked.push(unchecked);
        }
        hashes.push((name.clone(), response.hash));
    }

    if hashes.iter().any(|(_, hash)| *hash != hashes[0].1) {
        report.difference = Some(Difference::Hashes(revision, hashes));
    }
}
