//! Raises the format of a keyspace when a write needs it and every server supports it (ADR 39).
//!
//! Checking the servers' versions keeps a rolling upgrade available. Safety does not depend on that
//! check: the new format is written into the state record, so an older server that the check missed
//! can neither read from the store nor commit.

use crate::error::{Error, Result};
use crate::mvcc::cluster::{registry, writer_record};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{COMPRESSED_FORMAT, State, identity, lookup};
use crate::mvcc::publish::tailer::Tailer;
use crate::store::{ApplyError, Batch, Consistency, Guard, Op, View};

/// Attempts to raise the format while other batches keep changing the state record.
const MAX_ATTEMPTS: u32 = 100;

/// Ensures that the keyspace has at least `format`.
///
/// On a shared store, raising the format commits a batch that changes the state record, as a write
/// of another server would. That batch is published before this function returns.
///
/// # Errors
///
/// Fails with [`Error::OlderServer`] if a server is not known to support the format.
pub(crate) async fn require(job: &Job, tailer: Option<&Tailer>, format: u32) -> Result<()> {
    let Job { store, layout, .. } = job;
    for attempt in 0..MAX_ATTEMPTS {
        let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
        let record = view.get(&layout.meta(identity::META_FORMAT)).await?;
        if identity::number(record.ok_or(Error::InstanceDeleted)?)? >= format {
            // An earlier attempt may have changed the state record, which must be published.
            if attempt > 0
                && let Some(tailer) = tailer
            {
                tailer.catch_up().await?;
            }
            return Ok(());
        }

        check_servers(job, &view, format).await?;
        match store.apply(raise(job, &view, &state, format).await?).await {
            Ok(()) => tracing::info!(
                format,
                "raised the keyspace format; older versions of kvtool can no longer open it"
            ),
            // The next attempt reads the format again.
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Error::Timeout)
}

/// Fails with [`Error::OlderServer`] if a server is not known to support `format`.
pub(crate) async fn check_servers(job: &Job, view: &View, format: u32) -> Result<()> {
    match older_server(job, view, format).await? {
        Some(server) => Err(Error::OlderServer { server, format }),
        None => Ok(()),
    }
}

/// Returns the name of a server that is not known to support `format`, if there is one.
async fn older_server(job: &Job, view: &View, format: u32) -> Result<Option<String>> {
    // A Raft member counts even while it does not have the keyspace open.
    let Some(raft) = job.store.member() else {
        return registry::server_older_than(view, &job.layout, format).await;
    };

    // A member that is stopped now may come back with an older version, if the operator is rolling
    // it back. Compression can wait until it is running again, because no client's write needs it.
    let stopped_member = || {
        if format == COMPRESSED_FORMAT {
            raft.disconnected_member()
        } else {
            None
        }
    };

    // `view` may list a member that this server's Raft node does not know yet. There is no
    // connection to that member, so its version is unknown and it counts as older.
    let mut members = raft.members_at(view).await?.members.into_values();
    let new_member =
        members.find(|member| !raft.members().borrow().members.contains_key(&member.id));

    let older = raft
        .member_older_than(format)
        .or_else(stopped_member)
        .or(new_member);
    Ok(older.map(|member| {
        if member.name.is_empty() {
            format!("{:x}", member.id)
        } else {
            member.name
        }
    }))
}

/// Returns the batch that raises the format from that of `view`, whose state is `before`.
async fn raise(job: &Job, view: &View, before: &State, format: u32) -> Result<Batch> {
    let layout = &job.layout;
    // The sequencer learns whether one of its batches was applied from its writer record. This
    // batch bypasses the sequencer and must not overwrite that record, so it has a random writer
    // ID. The shift avoids the highest IDs, which are reserved; see `keyspace::partial`.
    let after = before.with_format(format, crate::runtime::random::random::<u64>() >> 1);
    let mut ops = vec![identity::format(layout, format)];

    // No other server can have an unshared store open, and no tailer would publish the new state.
    if job.store.is_shared() {
        ops.push(Op::Set(layout.state(), after.encode()));
        // A server resumes the clocks from the record of the last writer.
        if let Some(mut last) = writer_record::last_known(view, layout, before.batch.writer).await?
        {
            last.record.sequence = after.batch.sequence;
            last.record.leads = false;
            ops.push(writer_record::mark(layout, after.batch.writer, &last));
        }
    }

    Ok(Batch {
        id: after.batch,
        guard: Some(Guard {
            key: layout.state(),
            expected: Some(before.encode()),
        }),
        ops,
    })
}
