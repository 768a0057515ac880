//! Continues a timeline with three tasks. The reader and the upkeep send updates to the writer, and
//! the writer publishes its progress to both.

use super::Backup;
use super::changes::{Changes, as_cause};
use super::reader::Reader;
use super::upkeep::Upkeep;
use super::writer::{Progress, Writer};
use crate::backup::segment::{Base, Header};
use crate::output::progress;
use crate::upstream::Upstream;
use anyhow::Result;

/// Runs until the backup is stopped or the source fails, and then stores all that it has read.
/// Afterwards `last` is the last segment in the archive.
pub(super) async fn record(
    backup: &Backup,
    mut source: Upstream<'_>,
    last: &mut Header,
    base: Base,
) -> Result<()> {
    source.seen.raft_index = last.raft_index;
    let changes = Changes::after(last, &mut source, &backup.recipients).await?;
    source.check_health(last.revision).await.map_err(as_cause)?;
    backup.status.record(last, Some(&base));
    backup.status.set_active(true);
    progress::note(format_args!(
        "backing up {} to {}, from revision {} of timeline {}",
        source.client.url(),
        backup.archive.url,
        last.revision,
        last.timeline.number
    ));
    let (writer, link) = Writer::new(backup, Progress::after(last.clone(), base));
    let progress = link.progress.clone();
    // The writer ends when this future has dropped the link.
    let produce = async move {
        let (source, link) = (&source, &link);
        let (reader, upkeep) = (
            Reader {
                backup,
                source,
                link,
            },
            Upkeep {
                backup,
                source,
                link,
                storing: Default::default(),
            },
        );
        let result = tokio::select! {
            result = reader.run(changes) => result,
            error = upkeep.run() => Err(error),
        };
        Ok(result.map_err(as_cause))
    };
    let result = tokio::try_join!(produce, writer.run());
    last.clone_from(&progress.borrow().last);
    result?.0
}
