//! The rows with many large values. They share one key space, which is filled once in random order.
//!
//! Each server is filled first, and the rows with `Setup::Fill` measure that. The remaining rows
//! then read or update the keys.

use super::super::prefill;
use super::rows::{Row, Setup};
use super::{AllArgs, RowResult};
use crate::bench::area::Area;
use crate::bench::compactor::Compactor;
use crate::bench::compare::{Comparison, alternate};
use crate::bench::keys::Keys;
use crate::bench::plan::{Limit, Plan, Workload};
use crate::bench::record::Record;
use crate::bench::report::Report;
use crate::bench::runner::{Measured, Prepared};
use crate::bench::stop::Stop;
use crate::bench::storage::{Meter, Reading, Storage};
use crate::bench::target::BenchServers;
use crate::client::Dialer;
use anyhow::{Context, Result};
use std::sync::Arc;
use std::time::Duration;

/// The inputs of the large rows.
pub struct LargeRows<'a> {
    /// The flags of the suite.
    pub args: &'a AllArgs,
    /// The settings of the comparison.
    pub sides: &'a BenchServers,
    /// The meters of the servers, without the built-in baselines.
    pub meters: &'a [Meter<'a>],
    /// The selected rows. The fills come first, by ascending size.
    pub rows: &'a [(Row, Arc<Plan>)],
    /// Ends the run early.
    pub stop: &'a Arc<Stop>,
}

/// The runs of one row.
#[derive(Default)]
struct Runs {
    reports: Vec<Report>,
    storage: Vec<Storage>,
}

impl<'a> LargeRows<'a> {
    /// Runs the rows and adds them to `results`, even if a later one fails.
    pub async fn run(&self, results: &mut Vec<RowResult<'a>>) -> Result<()> {
        let mut runs: Vec<_> = self.rows.iter().map(|_| Runs::default()).collect();
        let mut servers = Vec::new();
        let mut outcome = self.measure(&mut servers, &mut runs).await;
        for server in servers {
            outcome = outcome.and(server.close().await);
        }

        for ((row, _), runs) in self.rows.iter().zip(runs) {
            if !runs.reports.is_empty() {
                let names = self.meters.iter().map(|meter| meter.side.name.as_str());
                results.push((row, Comparison::of(names, runs.reports), runs.storage));
            }
        }
        outcome
    }

    /// Prepares and fills each server, and then runs the other rows. `servers` receives those that
    /// were prepared, so that the caller can close them even after a failure. `runs` has one entry
    /// for each row.
    async fn measure(&self, servers: &mut Vec<Prepared>, runs: &mut [Runs]) -> Result<()> {
        let Some((_, largest)) = self.rows.iter().max_by_key(|(row, _)| row.keys) else {
            return Ok(());
        };

        let fill_plan = largest.filling(largest.data.keys.clone());
        for meter in self.meters {
            servers.push(Prepared::new(&fill_plan, self.sides, meter.side, self.stop).await?);
        }
        for (meter, server) in self.meters.iter().zip(&*servers) {
            self.fill(meter, server, &fill_plan, runs).await?;
        }

        for ((row, plan), runs) in self.rows.iter().zip(runs) {
            if self.stop.is_set() {
                break;
            }
            match row.setup {
                Setup::Fill => {}
                Setup::Compact => self.update(plan, servers, runs).await?,
                _ => self.read(plan, servers, runs).await?,
            }
        }
        Ok(())
    }

    /// Writes all keys to one server, and measures the fill rows on the way.
    ///
    /// Each fill row continues the one before it. With rows of 100,000 and 1,000,000 keys, the
    /// second writes only the other 900,000. Its report adds the time and costs of the first, so
    /// that it describes the whole fill.
    async fn fill(
        &self,
        meter: &Meter<'_>,
        server: &Prepared,
        fill_plan: &Plan,
        runs: &mut [Runs],
    ) -> Result<()> {
        let keys = &fill_plan.data.keys;
        let shuffled_keys = keys.shuffled(fill_plan.data.seed);
        let before = meter.settle_and_read(self.stop).await?;

        let mut filled = 0;
        let mut earlier: Option<Record> = None;
        for ((row, plan), runs) in self.rows.iter().zip(runs) {
            if row.setup != Setup::Fill || self.stop.is_set() {
                break;
            }
            let part = Arc::new(plan.filling(Arc::new(shuffled_keys.slice(filled..row.keys))));
            let mut measured = server.run(&part, &meter.side.name, self.stop).await?;
            if let Some(earlier) = earlier {
                measured.record.prepend(earlier);
            }
            filled = row.keys;
            earlier = Some(measured.record.clone());
            self.settle_and_report(meter, plan, measured, &before, runs)
                .await?;
        }

        if filled == keys.count() || self.stop.is_set() {
            return Ok(());
        }

        // The selected rows need more keys than the fill rows have written, for example with
        // `--only large-get`. Writing the rest is not measured, so it is skipped if an earlier run
        // has left all keys on the server.
        let client = meter.connect().await?;
        let has_all_keys = prefill::check(&client, &fill_plan.data).await.is_ok();
        if !has_all_keys {
            let remaining_plan =
                fill_plan.filling(Arc::new(shuffled_keys.slice(filled..keys.count())));
            prefill::write(
                &client,
                &remaining_plan.data,
                keys.count() - filled,
                self.stop,
            )
            .await?;
        }
        Ok(())
    }

    /// Runs a read workload on the servers in alternation.
    async fn read(&self, plan: &Arc<Plan>, servers: &[Prepared], runs: &mut Runs) -> Result<()> {
        let mut readings = Vec::new();
        for meter in self.meters {
            readings.push(meter.settle_and_read(self.stop).await?);
        }

        let servers = self.meters.iter().map(|meter| meter.side).zip(servers);
        let reports = &mut runs.reports;
        alternate(plan, servers.collect(), self.sides, self.stop, reports).await?;

        for (meter, before) in self.meters.iter().zip(&readings) {
            let after = meter.settle_and_read(self.stop).await?;
            runs.storage.push(after.since(before, &meter.side.name, 0));
        }
        Ok(())
    }

    /// Runs a write workload once on each server, while that server is compacted.
    async fn update(&self, plan: &Arc<Plan>, servers: &[Prepared], runs: &mut Runs) -> Result<()> {
        for (meter, server) in self.meters.iter().zip(servers) {
            if self.stop.is_set() {
                break;
            }
            let name = &meter.side.name;
            let interval = self.args.compact_interval;
            let mut compactor = None;
            if !interval.is_zero() {
                let dialer = Arc::new(Dialer::new(&meter.side.client)?);
                compactor =
                    Some(Compactor::connect(dialer, &Area::numbered(&plan.data.keys)).await?);
            }
            let before = meter.settle_and_read(self.stop).await?;

            let running = server.run(plan, name, self.stop);
            let (measured, compacted) = match compactor {
                Some(compactor) => compactor.during(interval, running).await,
                None => (running.await, Ok(())),
            };
            self.settle_and_report(meter, plan, measured?, &before, runs)
                .await?;
            compacted.with_context(|| format!("cannot compact {name}"))?;
        }
        Ok(())
    }

    /// Waits for the server's background writes to end, and adds a run of puts to `runs`. The usage
    /// in `measured` ends with the last response, so it is replaced by one that includes that work.
    async fn settle_and_report(
        &self,
        meter: &Meter<'_>,
        plan: &Plan,
        mut measured: Measured,
        before: &Reading,
        runs: &mut Runs,
    ) -> Result<()> {
        let name = &meter.side.name;
        let interrupted = self.stop.is_set();
        let after = meter.settle_and_read(self.stop).await?;
        measured.usage = before.server.zip(after.server);
        measured.others = after.others_since(before);

        let report = Report::new(name, plan, &measured, interrupted);
        let value_bytes = report.operations * plan.data.values.value_bytes() as u64;
        runs.storage.push(after.since(before, name, value_bytes));
        runs.reports.push(report);
        Ok(())
    }
}

impl Plan {
    /// Returns a plan that puts each of `keys` once, in their order.
    fn filling(&self, keys: Arc<Keys>) -> Self {
        let mut plan = self.clone();
        plan.workload = Workload::Put;
        plan.load.limit = Limit::Total(keys.count());
        plan.load.warmup = Duration::ZERO;
        plan.data.keys = keys;
        plan.data.sequential = true;
        plan
    }
}
