//! Evens out the groups, and empties a group that leaves. ADR 63 explains the design.
//!
//! - `follow`: keeps balancing.
//! - `round`: decides when that has to wait.
//! - `observe`: gathers the facts.
//! - `plan`: chooses the next step from the facts.
//! - `step`: turns a step into changes of the configuration.
//! - `facts`: the sizes and writes of the keys.
//! - `journal`: the master's record of earlier steps.
//! - `span`: a range of keys.
//!
//! This file has the operations that run to completion.

mod facts;
mod follow;
mod journal;
mod observe;
mod plan;
mod round;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod simulation;
mod span;
mod step;

pub(crate) use facts::is_far_from_even;
pub(crate) use round::{BalanceEvent, Pace};

use super::backend::Keyspace;
use super::config::{Configuration, Partition};
use super::operator::Operator;
use super::{Error, Result};
use facts::{Facts, Measurements, Point};
use futures_util::FutureExt;
use journal::{Departure, Reason};
use observe::outdated;
use plan::{Goal, Obstacle, Rules, next_step, obstacle};
use serde::Serialize;
use span::Span;
use std::collections::BTreeMap;
use step::Step;
use tonic::Code;

/// The size of one move that an operator waits for. Other changes can start between two moves.
const MOVE_BYTES_MAX: u64 = 256 << 20;

/// The steps toward a goal, and their result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Plan {
    pub(crate) steps: Vec<Step>,
    /// The bytes of each group before and after the steps.
    pub(crate) bytes_before: BTreeMap<String, u64>,
    pub(crate) bytes_after: BTreeMap<String, u64>,
    /// Why the steps do not reach the goal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) obstacle: Option<Obstacle>,
}

impl Plan {
    /// Returns all steps that follow from `facts`.
    fn predict(mut facts: Facts, rules: &Rules) -> Result<Self> {
        let mut plan = Self::starting_from(&facts);
        while let Some(step) = next_step(&facts, rules) {
            step.predict(&mut facts)?;
            plan.steps.push(step);
        }
        Ok(plan.ending_with(&facts, rules))
    }

    fn starting_from(facts: &Facts) -> Self {
        Self {
            bytes_before: sizes(facts),
            ..Self::default()
        }
    }

    fn ending_with(self, facts: &Facts, rules: &Rules) -> Self {
        Self {
            bytes_after: sizes(facts),
            obstacle: obstacle(facts, rules),
            ..self
        }
    }

    pub(crate) fn moved_bytes(&self) -> u64 {
        self.steps.iter().map(Step::bytes).sum()
    }

    /// Fails if the groups stay less even than their keys would allow.
    pub(crate) fn check(&self) -> Result<()> {
        match &self.obstacle {
            None | Some(Obstacle::FewKeys) => Ok(()),
            Some(obstacle) => Err(refusal("the groups stay uneven", obstacle)),
        }
    }
}

fn sizes(facts: &Facts) -> BTreeMap<String, u64> {
    let groups = facts.group_weights().into_iter();
    groups
        .map(|(name, weight)| (name.to_owned(), weight.bytes))
        .collect()
}

fn refusal(subject: impl ToString, problem: impl ToString) -> Error {
    Error::rejected(subject, Code::FailedPrecondition, problem)
}

fn rules_for(goal: Goal) -> Rules {
    Rules {
        goal,
        move_bytes_max: MOVE_BYTES_MAX,
        gap_bytes_min: 0,
    }
}

impl<K: Keyspace> Operator<K> {
    /// Splits, moves and merges partitions until the sizes of the groups differ by at most a tenth
    /// of their mean, as far as single keys allow.
    ///
    /// # Errors
    ///
    /// Fails if the master or a group is unavailable, a change fails, or the groups stay uneven.
    pub async fn balance(&self) -> Result<()> {
        self.balance_as_far_as_possible(|_, _| {}).await?.check()
    }

    /// Like [`balance`](Self::balance), but returns what it has done also if the groups stay
    /// uneven. `progress` receives the bytes that have moved and their planned total.
    pub(crate) async fn balance_as_far_as_possible(
        &self,
        progress: impl Fn(u64, u64) + Send,
    ) -> Result<Plan> {
        self.pursue(&rules_for(Goal::Even), progress).boxed().await
    }

    /// Returns what [`balance`](Self::balance) would do. With `may_split_old`, the plan is the one
    /// after [`allow_splitting_old_partitions`](Self::allow_splitting_old_partitions).
    pub(crate) async fn plan_balance(&self, may_split_old: bool) -> Result<Plan> {
        let points = self.measure_points(&Goal::Even).boxed().await?;
        let mut facts = self.current_facts(&Goal::Even, points).boxed().await?;
        if may_split_old {
            facts.known = facts.known.declared(Partition::declared_or_splittable)?;
        }
        Plan::predict(facts, &rules_for(Goal::Even))
    }

    /// Moves a group's keys to the smallest of the other groups, and removes the group.
    ///
    /// # Errors
    ///
    /// Fails if the group does not exist, no other group can take its keys, or a move fails.
    pub async fn leave(&self, name: &str) -> Result<()> {
        let known = self.wait_until_free().await?;
        // This fails if the group does not exist.
        known.endpoints(name)?;
        if known.load(name) == 0 {
            return self.remove_and_release(&known, name).await;
        }

        let left = self.drain_and_remove(name).boxed().await;
        if let Err(error) = self.set_leaving(name, false).await {
            tracing::debug!(%error, name, "cannot delete the mark of a leaving group");
        }
        left
    }

    async fn drain_and_remove(&self, name: &str) -> Result<()> {
        self.set_leaving(name, true).await?;
        let rules = rules_for(Goal::Drain(name.to_owned()));
        if let Some(obstacle) = self.pursue(&rules, |_, _| {}).await?.obstacle {
            return Err(refusal(format!("group {name} cannot leave"), obstacle));
        }
        let known = self.wait_until_free().await?;
        self.remove_and_release(&known, name).await
    }

    /// Moves a partition for an operator, and records that so that balancing does not undo it.
    ///
    /// # Errors
    ///
    /// Fails if the move is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn place(&self, id: u64, to: &str) -> Result<()> {
        let known = self.configuration(None).await?;
        let next = known.moved(id, to)?;
        let (partition, end) = known.find(id)?;
        self.check_move(&known, &partition.group, to).await?;

        let mut facts = self.recorded_facts(known.clone()).await?;
        facts.journal.note_departure(Departure {
            span: Span::of((partition, end)),
            from: partition.group.clone(),
            reason: Reason::Operator,
            time: facts.now,
        });
        self.run_planned(&mut facts, next).await
    }

    /// Measures the service once, and then takes steps until none is left.
    async fn pursue(&self, rules: &Rules, progress: impl Fn(u64, u64) + Send) -> Result<Plan> {
        let points = self.measure_points(&rules.goal).await?;
        let mut facts = self.current_facts(&rules.goal, points).await?;
        let planned_bytes = Plan::predict(facts.clone(), rules)?.moved_bytes();

        let mut done = Plan::starting_from(&facts);
        while let Some(step) = next_step(&facts, rules) {
            progress(done.moved_bytes(), planned_bytes);
            match self.carry_out(&step, &mut facts).await {
                Ok(()) => done.steps.push(step),
                // Another process was faster, so the step is planned again after its change.
                Err(Error::Busy(_)) => {}
                Err(error) => return Err(error),
            }
            facts = self.current_facts(&rules.goal, facts.points).await?;
        }
        Ok(done.ending_with(&facts, rules))
    }

    /// Measures all keys at a time when no partition changes.
    async fn measure_points(&self, goal: &Goal) -> Result<Vec<Point>> {
        loop {
            let known = self.facts_that_allow(goal).await?.known;
            // A group that leaves gives up all its keys, however busy they are.
            let sampling = async {
                match goal {
                    Goal::Drain(_) => Ok(Vec::new()),
                    _ => self.sample_writes(&known).await,
                }
            };
            let (slices, sample) = match tokio::try_join!(self.measure_slices(&known), sampling) {
                Err(Error::Busy(_)) => continue,
                measured => measured?,
            };

            let samples = [sample].into();
            return Ok(Measurements { slices, samples }.points());
        }
    }

    async fn current_facts(&self, goal: &Goal, points: Vec<Point>) -> Result<Facts> {
        let facts = self.facts_that_allow(goal).await?;
        Ok(Facts {
            points,
            room: self.measure_room(&facts.known).await?,
            ..facts
        })
    }

    /// Returns the master's facts once no change is in progress. Fails if they rule out the goal.
    async fn facts_that_allow(&self, goal: &Goal) -> Result<Facts> {
        let known = self.wait_until_free().await?;
        if known.partitions.is_empty() {
            return Err(Error::NoGroups);
        }

        if let Goal::Drain(name) = goal {
            self.set_leaving(name, true).await?;
            let facts = self.recorded_facts(known).await?;
            if facts.leaving.len() == facts.known.groups.len() {
                return Err(Error::Refused(
                    "no other group can take its partitions: the last group cannot leave. To give \
                     up the service and all its keys, stop its nodes and gateways, and run `kvtool \
                     del kvtool/shard/ --prefix --own-keyspace` at each of its clusters",
                ));
            }
            return Ok(facts);
        }

        if let Some(restore) = self.unfinished_restores().await?.first() {
            let problem = "it is unfinished, so the sizes are not final: finish the restore, or end \
                           it with `kvtool shard cancel <connection flags>`";
            return Err(refusal(restore, problem));
        }
        let facts = self.recorded_facts(known).await?;
        if let Some(name) = facts.leaving.first() {
            let problem = format!(
                "it is leaving: wait for that, or finish it with `kvtool shard leave {name} \
                 <connection flags>`"
            );
            return Err(refusal(format!("group {name}"), problem));
        }
        Ok(facts)
    }

    /// Runs the changes of a step, and updates `facts`. Fails with [`Error::Busy`] if another
    /// process has made a change since they were gathered.
    async fn carry_out(&self, step: &Step, facts: &mut Facts) -> Result<()> {
        // A split is of no use if the move cannot follow.
        if let Step::Move(step) = step {
            self.check_move(&facts.known, &step.from, &step.to).await?;
        }
        while let Some(next) = step.next_change(facts)? {
            self.run_planned(facts, next).boxed().await?;
        }
        Ok(())
    }

    /// Stores `next` and the journal of `facts` unless those are outdated, and runs the change.
    async fn run_planned(&self, facts: &mut Facts, next: Configuration) -> Result<()> {
        let number = facts.known.number;
        let unless_outdated = |newest: &Configuration| {
            if newest.number != number {
                return Err(outdated());
            }
            Ok(next.clone())
        };
        self.run_change_with(unless_outdated, vec![facts.journal.write()?])
            .await?;
        facts.known = next.completed()?;
        Ok(())
    }
}
