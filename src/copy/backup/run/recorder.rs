//! Continues a timeline with three tasks. The reader and the upkeep send updates to the writer, and
//! the writer publishes its progress to both.

use super::reader::Reader;
use super::writer::Writer;
use super::{Backup, End, Step, changes, snapshots, upkeep};
use crate::copy::backup::error::Result;
use crate::copy::backup::segment::{Base, Header};
use crate::copy::upstream::Upstream;
use crate::copy::upstream::changes::Changes;
use crate::mvcc::keyspace::AuthState;
use crate::output::progress;
use std::pin::pin;

/// Runs until the backup is stopped or the source fails, and then stores all that it has read.
/// Afterwards `last` is the last segment in the archive.
pub(super) async fn record(
    backup: &Backup,
    mut source: Upstream<'_>,
    last: &mut Header,
    base: Base,
) -> Result<Step> {
    // The source must have the history with which the archive ends.
    source.seen.raft_index = last.raft_index;
    source.revision_bytes_max = changes::revision_bytes_max();
    let (enabled, revision) = last.auth;
    let auth = AuthState { enabled, revision };
    let mut watch = Changes::after(&mut source, last.revision, auth, 0).await?;
    if let Some(cause) = changes::find_break(last, watch.repeated(), &backup.recipients).await? {
        return Ok(Step::StartTimeline(cause));
    }
    source.check_health(last.revision).await?;

    backup.status.record(last, Some(&base));
    backup.status.set_active(true);
    let from = source.client.url();
    let to = &backup.archive.url;
    progress::note(format_args!(
        "backing up {from} to {to}, from revision {} of timeline {}",
        last.revision, last.timeline.number
    ));

    let source = &source;
    let take_base = async |last: &Header| {
        let mut source = source.clone();
        source.reconnect().await?;
        source.revision().await?;
        let (base, _) = snapshots::store(backup, &source, last.revision, last).await?;
        Ok(base)
    };

    let (writer, link) = Writer::new(backup, last.clone(), base);
    let progress = link.progress.clone();
    // The writer ends when this future has dropped the link.
    let produce = async move {
        let link = &link;
        let reader = Reader {
            backup,
            source,
            link,
        };
        tokio::select! {
            read = reader.run(watch) => read.map(|()| Step::End(End::Stopped)),
            cause = upkeep::run(backup, link, take_base) => cause.map(Step::StartTimeline),
        }
    };

    let mut writing = pin!(writer.run());
    // If the reader or the upkeep ends first, the writer still stores its final segment. Should
    // that fail or be overtaken, the writer's outcome takes precedence.
    let step = tokio::select! {
        end = &mut writing => end.map(Step::End),
        step = produce => match writing.await {
            Ok(End::Stopped) => step,
            end => end.map(Step::End),
        },
    };
    last.clone_from(&progress.borrow().last);
    step
}
