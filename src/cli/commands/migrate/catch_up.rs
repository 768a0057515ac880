//! Brings the copy up to a revision of the source.

use crate::cli::commands::restore_target::Target;
use crate::client::errors::error_message;
use crate::copy::upstream::continuity::Mismatch;
use crate::copy::upstream::feed::Feed;
use crate::copy::upstream::{Result, SourceError, Upstream};
use crate::mvcc::snapshot::Mirror;
use crate::output::progress;
use anyhow::anyhow;

/// Copies all changes up to the source's current revision, and shows a progress bar.
pub async fn catch_up(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
) -> Result<()> {
    let start_revision = mirror.revision();
    let wanted = source.revision().await?;
    if start_revision == wanted {
        return Ok(());
    }

    let bar = progress::counted("catching up", "revisions");
    let show = |copied: i64| {
        progress::advance(
            &bar,
            copied.abs_diff(start_revision),
            wanted.abs_diff(start_revision),
        )
    };
    let mut feed = Feed::open(source, mirror).await?;
    advance(&mut feed, source, target, mirror, wanted, show).await
}

/// Copies changes until the copy has the revision `wanted`. It calls `show` with the copy's
/// revision as it goes.
pub async fn advance(
    feed: &mut Feed,
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
    wanted: i64,
    mut show: impl FnMut(i64),
) -> Result<()> {
    while mirror.revision() < wanted {
        show(mirror.revision());
        target.check_space()?;
        feed.step(source, mirror, wanted).await?;
    }
    Ok(())
}

/// Adds the remedy to an error after which the copy cannot be continued.
pub fn with_remedy(error: anyhow::Error) -> anyhow::Error {
    let Some(cause) = error.downcast_ref::<SourceError>() else {
        return error;
    };

    let remedy = match (cause.root(), cause.mismatch()) {
        (SourceError::HistoryGone(_), _) => {
            "rerun with --anew, which discards this copy and its history, or with a new target, \
             and with --follow to stay ahead of the next compaction"
        }
        (SourceError::Fenced(_), _) => {
            "to complete this copy anyway, run the command with --allow-incomplete and without --follow"
        }
        (_, Some(Mismatch::Cluster)) => "check the endpoints",
        (_, Some(_)) => "start again with a new data directory or another --instance",
        (_, None) => return error,
    };
    anyhow!("{}: {remedy}", error_message(&error))
}
