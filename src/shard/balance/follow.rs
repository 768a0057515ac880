//! Keeps balancing, one step in each round.

use super::facts::{Facts, Measurements};
use super::plan::{next_step, obstacle};
use super::round::{BalanceEvent, OTHER_PROCESS, Pace, instead_of_planning};
use super::step::Step;
use crate::shard::backend::Keyspace;
use crate::shard::config::Configuration;
use crate::shard::operator::Operator;
use crate::shard::{Error, Result};
use futures_util::FutureExt;
use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The sizes of a service that is being written are measured again after this many times as long as
/// the last measurement took.
const MEASURING_PAUSE_FACTOR: u32 = 20;
/// The longest pause after failed steps.
const FAILURE_PAUSE_MAX: Duration = Duration::from_secs(10 * 60);

/// The last measurement of the sizes.
struct LastSurvey {
    /// The revision of each group before it.
    revisions: BTreeMap<String, i64>,
    /// The time from which it may be repeated.
    due: Instant,
}

struct Follower<'a, K> {
    operator: &'a Operator<K>,
    pace: &'a Pace,
    measurements: Measurements,
    last_survey: Option<LastSurvey>,
    last_number: Option<u64>,
    /// The pause after the last step, if that has failed.
    failure_pause: Option<Duration>,
}

impl<K: Keyspace> Operator<K> {
    /// Keeps the groups even until `stop` ends. A step that has started is finished first. `report`
    /// receives each step, and each new reason for making none.
    pub(crate) async fn follow(
        &self,
        pace: &Pace,
        stop: impl Future<Output = ()>,
        mut report: impl FnMut(BalanceEvent),
    ) {
        let mut stop = pin!(stop);
        let mut follower = Follower {
            operator: self,
            pace,
            measurements: Measurements::default(),
            last_survey: None,
            last_number: None,
            failure_pause: None,
        };

        let mut pause = Duration::ZERO;
        let mut last_event = None;
        loop {
            let deciding = async {
                sleep(pause).await;
                follower.decide().boxed().await
            };
            let decided = tokio::select! {
                () = &mut stop => return,
                decided = deciding => decided,
            };
            let (event, facts) = decided.unwrap_or_else(|error| {
                let reason = match error {
                    Error::Busy(_) => OTHER_PROCESS.to_owned(),
                    error => error.to_string(),
                };
                (BalanceEvent::Waiting { reason }, Facts::default())
            });

            if last_event.as_ref() != Some(&event) {
                report(event.clone());
            }
            pause = match follower.act(&event, facts).boxed().await {
                Ok(pause) => {
                    last_event = Some(event);
                    pause
                }
                Err(error) => {
                    let error = error.to_string();
                    report(BalanceEvent::Failed { error });
                    last_event = None;
                    follower.note_failure()
                }
            };
        }
    }
}

impl<K: Keyspace> Follower<'_, K> {
    /// Observes the service, and returns what to do and the facts that this follows from.
    async fn decide(&mut self) -> Result<(BalanceEvent, Facts)> {
        let mut facts = match self.check().await? {
            (None, facts) => facts,
            (Some(event), facts) => return Ok((event, facts)),
        };
        let are_sizes_current = self.measure(&facts.known).await?;
        facts.points = self.measurements.points();

        // A service at rest is not asked for its quotas.
        let rules = self.pace.rules();
        if next_step(&facts, &rules).is_some() {
            facts.room = self.operator.measure_room(&facts.known).await?;
        }
        let Some(step) = next_step(&facts, &rules) else {
            let event = obstacle(&facts, &rules).map_or(BalanceEvent::Even, BalanceEvent::Uneven);
            return Ok((event, facts));
        };

        if !are_sizes_current && !self.is_size_right(&step, &facts).await? {
            self.last_survey = None;
            let reason = "the sizes have changed, and are measured again".to_owned();
            return Ok((BalanceEvent::Waiting { reason }, facts));
        }

        // Measuring can take long, and a restore or a `shard leave` may have begun since.
        let (instead, _) = self.check().await?;
        Ok((instead.unwrap_or(BalanceEvent::Step(step)), facts))
    }

    /// Returns what to do instead of planning, if anything, and the master's facts.
    async fn check(&mut self) -> Result<(Option<BalanceEvent>, Facts)> {
        let known = self.operator.configuration(None).await?;
        let health = self.operator.0.health(&known).await;
        let facts = self.operator.recorded_facts(known).await?;
        let last_number = self.last_number.replace(facts.known.number);
        Ok((instead_of_planning(&facts, &health, last_number), facts))
    }

    /// Samples the writes, and measures the sizes if that is due. Returns whether the sizes are
    /// those of this moment.
    async fn measure(&mut self, known: &Configuration) -> Result<bool> {
        let sample = self.operator.sample_writes(known).await?;
        self.operator.fail_if_outdated(known).await?;
        self.measurements.add_sample(sample);

        let revisions = self.operator.revisions(known).await?;
        if let Some(last) = &self.last_survey {
            let is_unchanged = last.revisions == revisions;
            if is_unchanged || Instant::now() < last.due {
                return Ok(is_unchanged);
            }
        }

        let started = Instant::now();
        self.measurements.slices = self.operator.measure_slices(known).await?;
        let due = Instant::now() + started.elapsed() * MEASURING_PAUSE_FACTOR;
        self.last_survey = Some(LastSurvey { revisions, due });
        Ok(true)
    }

    /// Returns whether the range that a step moves still has about its planned size.
    async fn is_size_right(&self, step: &Step, facts: &Facts) -> Result<bool> {
        let Step::Move(step) = step else {
            return Ok(true);
        };
        let measuring = self
            .operator
            .measure_span(&facts.known, &step.from, &step.span);
        Ok(measuring.await?.abs_diff(step.bytes) <= step.bytes / 4)
    }

    /// Does what `event` announces, and returns the pause before the next round.
    async fn act(&mut self, event: &BalanceEvent, mut facts: Facts) -> Result<Duration> {
        let started = Instant::now();
        let step = match event {
            BalanceEvent::Step(step) => step,
            BalanceEvent::Resuming => {
                self.last_number = None;
                self.operator.resume().await?;
                return Ok(self.pace.interval);
            }
            _ => return Ok(self.pace.interval),
        };

        match self.operator.carry_out(step, &mut facts).await {
            // Another process was faster, which the next round reports.
            Err(Error::Busy(_)) => return Ok(self.pace.interval),
            result => result?,
        }
        self.last_number = Some(facts.known.number);
        self.failure_pause = None;

        // Gateways and nodes delete a moved range only between changes, and might not get to it.
        if matches!(step, Step::Move(_)) {
            self.operator.clean().await?;
        }
        let least =
            Duration::from_secs_f64(step.bytes() as f64 / self.pace.bytes_per_second as f64);
        Ok(least.saturating_sub(started.elapsed()))
    }

    /// Returns the pause after a failed step. It grows, because each attempt costs the groups.
    fn note_failure(&mut self) -> Duration {
        self.last_number = None;
        let last = self.failure_pause.unwrap_or(self.pace.interval);
        *self
            .failure_pause
            .insert(last.saturating_mul(2).min(FAILURE_PAUSE_MAX))
    }
}
