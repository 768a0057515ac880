//! Checks the groups of a sharded service, if the cluster is its master.

use super::DoctorArgs;
use super::findings::{Finding, Kind, Remedy, finding};
use crate::client::Dialer;
use crate::error::Error;
use crate::output;
use crate::shard::remote::Remote;
use crate::shard::{self, Operator, Router, ServiceHealth, group_bytes, is_far_from_even};
use anyhow::Result;
use std::collections::BTreeMap;

const REPAIR_GROUP: Remedy<'_> = (
    "For more about a group, run `kvtool doctor` with the URLs that this command lists for it.",
    "kvtool shard list",
);
const RESUME_CHANGE: Remedy<'_> = (
    "Start the groups that it involves, and finish it. No other change can start until then.",
    "kvtool shard resume",
);
const FINISH_RESTORE: Remedy<'_> = (
    "If that restore was interrupted, run it again. To keep the keys as they are, cancel it.",
    "kvtool shard cancel",
);
const BALANCE: Remedy<'_> = (
    "Even them out. With --follow, the command keeps them even.",
    "kvtool shard balance",
);

/// What was observed of a service.
#[derive(Default)]
pub struct ServiceFacts {
    health: ServiceHealth,
    /// The bytes of each group. It is empty unless all of them were measured.
    sizes: BTreeMap<String, u64>,
}

/// Observes the service whose master `dialer` leads to.
pub async fn observe(dialer: &Dialer, args: &DoctorArgs) -> Result<ServiceFacts> {
    let router = Router::new(Remote::with_login_of(dialer)?);
    let known = match router.newest_known().await {
        Ok(known) => known,
        Err(shard::Error::NoGroups) => return Ok(ServiceFacts::default()),
        Err(error) => return Err(Error::from(error).into()),
    };
    let health = router.health(&known).await;

    // An unhealthy group could hold up the measurement, and must be repaired before any balancing.
    let mut sizes = BTreeMap::new();
    if !args.no_keys && health.problems.is_empty() {
        let usages = Operator::new(router).usages(&known, false).await;
        sizes = group_bytes(&known, &usages).unwrap_or_default();
    }
    Ok(ServiceFacts { health, sizes })
}

pub fn judge(facts: &ServiceFacts) -> Vec<Finding> {
    let health = &facts.health;
    let mut findings = Vec::new();
    for problem in health.problems.values() {
        let evidence = format!("{}.", problem.message);
        findings.push(finding(Kind::ShardGroup, evidence, REPAIR_GROUP));
    }
    if let Some(task) = &health.stuck_change {
        let evidence = format!("The change in progress is stuck: {task}.");
        findings.push(finding(Kind::ShardChange, evidence, RESUME_CHANGE));
    }
    for restore in health.restores.iter().flatten() {
        let evidence = format!("Old and restored keys are mixed, because {restore} is unfinished.");
        findings.push(finding(Kind::ShardChange, evidence, FINISH_RESTORE));
    }

    if is_far_from_even(&Vec::from_iter(facts.sizes.values().copied())) {
        let sizes = facts.sizes.iter();
        let sizes = sizes.map(|(name, bytes)| format!("{name} has {}", output::bytes(*bytes)));
        let sizes = Vec::from_iter(sizes).join(", ");
        let evidence = format!("The groups are far from even: {sizes}.");
        findings.push(finding(Kind::ShardBalance, evidence, BALANCE));
    }
    findings
}
