//! Checks the groups of a sharded service, if the cluster is its master.

use super::findings::{Finding, Kind, Remedy, finding};
use crate::client::Dialer;
use crate::error::Error;
use crate::shard::remote::Remote;
use crate::shard::{self, Router, ServiceHealth};
use anyhow::Result;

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

/// Returns the health of the service whose master `dialer` leads to.
pub async fn observe(dialer: &Dialer) -> Result<ServiceHealth> {
    let router = Router::new(Remote::with_login_of(dialer)?);
    match router.newest_known().await {
        Ok(known) => Ok(router.health(&known).await),
        Err(shard::Error::NoGroups) => Ok(ServiceHealth::default()),
        Err(error) => Err(Error::from(error).into()),
    }
}

pub fn judge(health: &ServiceHealth) -> Vec<Finding> {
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
    findings
}
