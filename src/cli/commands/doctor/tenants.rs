//! Checks the tenants of a server for its operator.

use super::findings::{Finding, Kind, Remedy, finding};
use super::usage::QUOTA_PERCENT_MAX;
use crate::cli::commands::tenant_load::alarm_texts;
use crate::client::Client;
use crate::copy::upstream::tenants::{list_with_reserved, some_of};
use crate::pb::kvtool::admin::v1::Tenant;
use anyhow::Result;

pub const EXAMINE_TENANT: Remedy<'_> = (
    "For more about a tenant, run `kvtool doctor` with --tenant. This command shows their limits.",
    "kvtool instance list",
);

/// Describes each tenant that cannot write, or soon will not.
pub async fn observe(client: &Client) -> Result<Vec<String>> {
    let (listed, reserved) = list_with_reserved(client).await?;

    let mut problems = Vec::new();
    for tenant in listed.tenants.iter().filter(|tenant| !tenant.is_own) {
        if !tenant.alarms.is_empty() {
            problems.extend(alarm_texts(tenant));
        } else if let Some(percent @ QUOTA_PERCENT_MAX..) = quota_percent(tenant) {
            let name = some_of(&[tenant.name()]);
            problems.push(format!("the tenant {name} takes {percent}% of its quota"));
        }
    }
    for name in reserved {
        let name = some_of(&[name]);
        problems.push(format!("the tenant {name} waits for a restore"));
    }
    Ok(problems)
}

fn quota_percent(tenant: &Tenant) -> Option<u64> {
    let instance = tenant.instance.as_ref()?;
    let quota = instance.allowance?.size_bytes?;
    instance.size_bytes?.saturating_mul(100).checked_div(quota)
}

pub fn judge(problems: &[String]) -> impl Iterator<Item = Finding> {
    let judge_one = |problem: &String| finding(Kind::Tenant, format!("{problem}."), EXAMINE_TENANT);
    problems.iter().map(judge_one)
}
