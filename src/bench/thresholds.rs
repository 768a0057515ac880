//! The absolute limits on a benchmark's rate and latency, with which a CI job fails a slow server.

use super::report::{Report, time};
use super::stats::Summary;
use crate::units::duration;
use anyhow::{Result, bail};
use clap::Args;
use std::time::Duration;

/// The limits. They are the same flags in every workload.
#[derive(Debug, Clone, Copy, Default, Args)]
pub(super) struct Thresholds {
    /// Fail if fewer operations per second succeed
    ///
    /// In a comparison, this applies to the median of the first server.
    #[arg(long, value_name = "PER_SECOND", value_parser = positive_rate)]
    fail_below_rate: Option<f64>,
    /// Fail if the 99th percentile of the latency is higher
    ///
    /// In a comparison, this applies to the median of the first server.
    #[arg(long, value_name = "DURATION", value_parser = positive_duration)]
    fail_above_p99: Option<Duration>,
}

impl Thresholds {
    /// Fails if the medians of the complete runs of `server` miss a limit.
    pub(super) fn check_runs(&self, server: &str, runs: &[Report]) -> Result<()> {
        let complete_runs = runs
            .iter()
            .filter(|run| run.server == server && !run.interrupted);

        if let Some(rate) = Summary::of(complete_runs.clone().map(|run| run.operations_per_second))
        {
            self.check_rate(server, rate.median)?;
        }
        if let Some(p99_us) = Summary::of(complete_runs.map(Report::p99_with_unsent_us)) {
            self.check_p99(server, p99_us.median)?;
        }
        Ok(())
    }

    /// Fails if `subject` has completed too few operations per second.
    pub(super) fn check_rate(&self, subject: &str, per_second: f64) -> Result<()> {
        if let Some(least) = self.fail_below_rate
            && per_second < least
        {
            bail!(
                "{subject} reached {per_second:.1} operations per second, which is below \
                 --fail-below-rate {least}"
            );
        }
        Ok(())
    }

    /// Fails if the 99th percentile of `subject` is too high.
    pub(super) fn check_p99(&self, subject: &str, p99_us: f64) -> Result<()> {
        if let Some(limit) = self.fail_above_p99
            && p99_us > limit.as_secs_f64() * 1e6
        {
            bail!(
                "the P99 of {subject} is {}, which exceeds --fail-above-p99 {}",
                time(p99_us),
                humantime::format_duration(limit)
            );
        }
        Ok(())
    }
}

fn positive_rate(text: &str) -> Result<f64, &'static str> {
    match text.parse::<f64>() {
        Ok(rate) if rate.is_finite() && rate > 0.0 => Ok(rate),
        _ => Err("expected a number above 0"),
    }
}

fn positive_duration(text: &str) -> Result<Duration, String> {
    let limit = duration::parse(text)?;
    if limit.is_zero() {
        return Err("expected a duration above 0, such as 50ms".to_owned());
    }
    Ok(limit)
}
