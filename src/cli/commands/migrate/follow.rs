//! `migrate --follow`: keeps the copy caught up until the cut-over.

use super::Part;
use super::catch_up::advance;
use super::coverage::require_keyspace;
use super::unversioned::{copy_leases, copy_users};
use crate::cli::commands::restore_target::Target;
use crate::copy::upstream::continuity::check_not_ahead;
use crate::copy::upstream::feed::Feed;
use crate::copy::upstream::{Result, Upstream};
use crate::error::Interrupted;
use crate::error::retry::Backoff;
use crate::mvcc::snapshot::Mirror;
use crate::output::progress;
use crate::runtime::timers;
use crate::server::process::signals::{Signals, hangup};
use futures_util::future::OptionFuture;
use indicatif::ProgressBar;
use std::cell::Cell;
use std::time::{Duration, Instant};
use tokio::signal::unix::Signal;
use tokio::time::sleep;

/// The pause between requests for the source's revision.
const POLL: Duration = Duration::from_millis(200);
/// The time after which a catch-up shows its progress.
const LONG_CATCH_UP: Duration = Duration::from_secs(1);
/// How often the lag is logged if stderr is not a terminal.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
/// How often leases are copied. Otherwise the copy would keep every lease that it has ever seen.
const LEASE_INTERVAL: Duration = Duration::from_secs(300);
/// How often the source is asked whether its users or roles have changed.
const USER_INTERVAL: Duration = Duration::from_secs(1);

/// Decides when to stop following.
#[derive(Debug, Default)]
pub struct CutOver {
    /// How long the source must have had no writes.
    quiet: Option<Duration>,
    is_following: Cell<bool>,
    is_signalled: Cell<bool>,
}

impl CutOver {
    /// Cuts over on a signal, or when the source has had no writes for `quiet`.
    pub fn new(quiet: Option<Duration>) -> Self {
        Self {
            quiet,
            ..Self::default()
        }
    }

    /// Waits for a signal, and returns `Ok` if it requests the cut-over. SIGINT and SIGTERM do that
    /// while the copy is following the source. At any other time, such as during the first
    /// snapshot, they fail with `Interrupted`. SIGHUP never requests the cut-over.
    pub async fn listen(&self) -> anyhow::Result<()> {
        let mut hangup = hangup()?;
        let mut signals = Signals::listen()?;
        let is_cut_over = tokio::select! {
            () = signals.next() => self.is_following.get(),
            Some(_) = OptionFuture::from(hangup.as_mut().map(Signal::recv)) => false,
        };

        self.is_signalled.set(is_cut_over);
        if !is_cut_over {
            return Err(Interrupted.into());
        }
        Ok(())
    }

    /// Returns whether a signal has requested the cut-over.
    pub fn is_signalled(&self) -> bool {
        self.is_signalled.get()
    }

    /// Returns whether this time without writes starts the cut-over.
    pub fn is_quiet(&self, quiet_for: Duration) -> bool {
        self.quiet.is_some_and(|enough| quiet_for >= enough)
    }

    /// Tells the operator that a signal now requests the cut-over. That holds until the result is
    /// dropped.
    pub fn begin_following(&self, what: &str) -> Following<'_> {
        self.is_following.set(true);
        progress::note(format_args!(
            "following {what}: to cut over, stop its writers and press Ctrl-C or send SIGTERM"
        ));
        Following(self)
    }
}

/// The time during which a signal requests the cut-over.
pub struct Following<'a>(&'a CutOver);

impl Drop for Following<'_> {
    fn drop(&mut self) {
        self.0.is_following.set(false);
    }
}

/// Copies new changes until the cut-over, reconnecting whenever the source is unavailable.
pub(super) async fn follow(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
    cut_over: &CutOver,
    part: Part,
) -> Result<()> {
    let _following = cut_over.begin_following(source.client.url());

    let mut lag = LagLine::new();
    let mut result = stay_caught_up(source, target, mirror, cut_over, part, &mut lag).await;
    // The previous failure, which is not reported again.
    let mut reported = String::new();
    let mut backoff = Backoff::endless();
    while let Err(error) = &result
        && error.is_transient()
        && !cut_over.is_signalled()
    {
        let message = error.message();
        lag.line.set_message("reconnecting");
        lag.logged_at = None;
        if message != reported {
            lag.line
                .suspend(|| progress::note(format_args!("{message}; trying again")));
            reported = message;
        }

        backoff.pause().await;
        result = match source.fail_over().await {
            Ok(()) => stay_caught_up(source, target, mirror, cut_over, part, &mut lag).await,
            failed => failed,
        };
    }
    result
}

/// Copies new changes over one connection.
async fn stay_caught_up(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
    cut_over: &CutOver,
    part: Part,
    lag: &mut LagLine,
) -> Result<()> {
    let mut feed = Feed::open(source, mirror).await?;
    let mut newest = 0;
    let mut last_write_at = Instant::now();
    let mut leases_copied_at = Instant::now();
    let mut users_copied_at = Instant::now();
    let mut health_checked_at = Instant::now();

    while !cut_over.is_signalled() {
        if health_checked_at.elapsed() > timers::SOURCE_CHECK_INTERVAL.get() {
            source.check_health(mirror.revision()).await?;
            if part == Part::Whole {
                require_keyspace(&source.scope().await?)?;
            }
            health_checked_at = Instant::now();
        }
        if leases_copied_at.elapsed() > LEASE_INTERVAL {
            copy_leases(source, mirror).await?;
            leases_copied_at = Instant::now();
        }
        if users_copied_at.elapsed() > USER_INTERVAL {
            copy_users(source, target, mirror, false).await?;
            users_copied_at = Instant::now();
        }

        // The quiet time is measured up to the request, and not up to its response. If a response
        // takes ten seconds, the source may have had writes in those seconds that it does not show.
        let asked_at = Instant::now();
        let wanted = source.revision().await?;
        check_not_ahead(mirror.revision(), wanted)?;

        if wanted != newest {
            newest = wanted;
            last_write_at = Instant::now();
        }
        let quiet_for = asked_at.saturating_duration_since(last_write_at);
        if cut_over.is_quiet(quiet_for) {
            break;
        }

        lag.show(mirror.revision(), wanted, quiet_for);
        // The lag is normally shown once per poll, before the changes are copied. During a long
        // catch-up that line would seem stuck, so it is then updated as the copy advances.
        let show = |copied| {
            if asked_at.elapsed() > LONG_CATCH_UP {
                lag.show(copied, wanted, Duration::ZERO);
            }
        };
        advance(&mut feed, source, target, mirror, wanted, show).await?;
        sleep(POLL).await;
    }
    Ok(())
}

/// Shows the lag on a terminal's status line, or else in periodic log lines.
struct LagLine {
    line: ProgressBar,
    logged_at: Option<Instant>,
}

impl LagLine {
    fn new() -> Self {
        Self {
            line: progress::status(),
            logged_at: None,
        }
    }

    fn show(&mut self, copied: i64, wanted: i64, quiet: Duration) {
        let mut text = format!(
            "copied revision {copied}, lag {} revisions",
            wanted - copied
        );
        if quiet.as_secs() > 0 {
            text += &format!(", no writes for {} s", quiet.as_secs());
        }
        if !self.line.is_hidden() {
            self.line.set_message(text);
        } else if self.logged_at.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
            self.logged_at = Some(Instant::now());
            progress::note(text);
        }
    }
}
