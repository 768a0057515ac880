//! `kvtool alarm`: lists and clears alarms.

use super::each::{Repetition, Reported};
use super::member::Common;
use super::scope::ScopeArgs;
use super::{all_groups, all_tenants, refusal};
use crate::client::{Client, Dialer};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::some_of;
use crate::output::{Format, OutputArgs};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{
    AlarmMember, AlarmRequest, AlarmType, Member, MemberListRequest, StatusResponse,
};
use crate::shard::clusters::Service;
use crate::store::{DISK_IS_FULL, FDB_IS_FULL};
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use serde_json::json;

const EXAMPLES: &str = "\
Examples:
  kvtool alarm list
  kvtool alarm disarm

JSON and YAML fields:
  alarms (memberID, and alarm, which is 1 for NOSPACE and 2 for CORRUPT; also tenant or group, unless
  the alarm is the server's own)";

/// List and clear alarms
///
/// The master of a sharded service stands for all groups, and an operator's certificate for all
/// tenants.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct AlarmArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the active alarms
    #[command(after_help = EXAMPLES)]
    List {
        #[command(flatten)]
        scope: ScopeArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Clear all alarms, and list those that were cleared
    ///
    /// NOSPACE returns with the next write unless space has been freed, which `kvtool defrag` does.
    /// The exit code is 4 if an alarm stays, as NOSPACE does while a disk or FoundationDB is full.
    #[command(after_help = EXAMPLES)]
    Disarm {
        /// Also clear the fence that `kvtool promote` has raised
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        scope: ScopeArgs,
        #[command(flatten)]
        common: Common,
    },
}

/// An alarm, and whose it is unless it is the server's own: `tenant` or `group`, and a name.
type Found = (AlarmMember, Option<(&'static str, String)>);

pub(crate) async fn run(args: AlarmArgs) -> Result<()> {
    let (Action::List { scope, common } | Action::Disarm { scope, common, .. }) = &args.action;
    let dialer = Dialer::new(&common.client)?;
    let client = dialer.connect().await?;
    let scope = match scope.requested() {
        Some(scope) => scope,
        None => Scope::of(&dialer, &client).await?,
    };

    let mut found: Vec<Found> = Vec::new();
    let mut run_on = async |client: &Client, owner: Option<(&'static str, String)>| {
        let (alarms, outcome) = args.action.apply(client).await?;
        found.extend(alarms.into_iter().map(|alarm| (alarm, owner.clone())));
        anyhow::Ok(((), outcome))
    };
    let outcome = match scope {
        Scope::Keyspace | Scope::Group(_) => run_on(&client, None).await?.1,
        Scope::Service => {
            let service = Service::connect(&common.client).await?;
            if matches!(args.action, Action::Disarm { .. }) {
                service.fail_if_master_is_copy().await?;
            }
            let run_on_cluster = async |cluster: all_groups::Cluster| {
                let client = Client::connect(&cluster.client).await?;
                if let Some(name) = &cluster.group {
                    service.require_group(&client, name).await?;
                }
                run_on(&client, cluster.group.map(|name| ("group", name))).await
            };
            all_groups::each(&service, run_on_cluster).await?.1
        }
        Scope::Tenants => {
            let tenants = all_tenants::list(&common.client).await?.tenants;
            let mut repetition = Repetition::new(tenants.len());
            for (name, tenant) in &tenants {
                let command = async {
                    let client = dialer.for_tenant(Some(name)).connect().await?;
                    let owner = (!tenant.is_own).then(|| ("tenant", name.clone()));
                    run_on(&client, owner).await
                };
                repetition.run(name, Box::pin(command)).await?;
            }
            repetition.finish()
        }
    };
    outcome.and(print(&found, &common.output))
}

impl Action {
    /// Returns the active alarms of one keyspace, or those that have been cleared.
    async fn apply(&self, client: &Client) -> Result<Reported<Vec<AlarmMember>>> {
        let mut alarms = list(client).await?;
        let mut outcome = Ok(());
        if let Self::Disarm { force, .. } = *self {
            let members = members(client).await?;
            if !force && alarms.iter().any(|alarm| may_be_fence(alarm, &members)) {
                bail!(refusal(
                    "a CORRUPT alarm names no current member, so it may be the fence of a promoted \
                     standby, and later writes to this cluster would be lost: if no standby has \
                     taken over, add --force"
                ));
            }
            disarm(client, &alarms).await?;

            let left = list(client).await?;
            alarms.retain(|alarm| left.iter().all(|active| active.alarm != alarm.alarm));
            outcome = require_none(client, &left).await;
        }
        Ok((alarms, outcome))
    }
}

fn print(found: &[Found], output: &OutputArgs) -> Result<()> {
    if found.is_empty() && output.format == Format::Table {
        return Ok(());
    }

    let mut text = String::new();
    let mut list = Vec::new();
    for (alarm, owner) in found {
        let id = alarm.member_id;
        text += &format!("memberID:{id} alarm:{}", alarm.alarm().as_str_name());
        let mut record = json!({"memberID": id, "alarm": alarm.alarm});
        if let Some((kind, name)) = owner {
            text += &format!(" {kind}:{}", some_of(&[name]));
            record[*kind] = json!(name);
        }
        text.push('\n');
        list.push(record);
    }
    output.print(&json!({"alarms": list}), |_| text)
}

/// Returns the error with which a server says that its disk or its FoundationDB is full. It lists
/// NOSPACE for as long as that lasts, whether or not the alarm is disarmed.
pub(super) fn full_store(status: &StatusResponse) -> Option<&'static str> {
    let is_reported = |text: &&str| status.errors.iter().any(|error| error == text);
    [DISK_IS_FULL, FDB_IS_FULL].into_iter().find(is_reported)
}

/// Fails with the reason if any alarm is `left` after all were disarmed.
pub(super) async fn require_none(client: &Client, left: &[AlarmMember]) -> Result<()> {
    let Some(left) = left.first() else {
        return Ok(());
    };

    let (status, _) = client.status().await?;
    let reason = match (left.alarm(), full_store(&status)) {
        (AlarmType::Nospace, Some(reason)) => reason,
        _ => "a member has raised it again: see `kvtool doctor <connection flags>`",
    };
    let name = left.alarm().as_str_name();
    bail!(refusal(&format!("{name} stays, because {reason}")));
}

/// Returns whether `kvtool promote` may have raised the alarm, to keep a replaced cluster from
/// accepting writes. Such a fence is a CORRUPT alarm that names no member.
fn may_be_fence(alarm: &AlarmMember, members: &[Member]) -> bool {
    alarm.alarm() == AlarmType::Corrupt && members.iter().all(|member| member.id != alarm.member_id)
}

/// Lists the members, which needs no quorum.
pub(super) async fn members(client: &Client) -> Result<Vec<Member>> {
    let request = client.request(MemberListRequest::default());
    let response = client.cluster.clone().member_list(request).await;
    let response = response.context("cannot list the members")?;
    Ok(response.into_inner().members)
}

pub(super) async fn list(client: &Client) -> Result<Vec<AlarmMember>> {
    let request = client.request(AlarmRequest::default());
    let response = client.maintenance.clone().alarm(request).await;
    let response = response.context("cannot list the alarms")?;
    Ok(response.into_inner().alarms)
}

pub(super) async fn disarm(client: &Client, alarms: &[AlarmMember]) -> Result<()> {
    for alarm in alarms {
        let request = client.request(AlarmRequest {
            action: AlarmAction::Deactivate.into(),
            member_id: alarm.member_id,
            alarm: alarm.alarm,
        });
        let response = client.maintenance.clone().alarm(request).await;
        response.context("cannot clear an alarm")?;
    }
    Ok(())
}
