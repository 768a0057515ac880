//! `kvtool alarm`: lists and clears alarms.

use super::member::Common;
use super::refusal;
use crate::client::foundationdb::State;
use crate::client::{Client, Dialer};
use crate::output::{Format, progress};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmType, Member, MemberListRequest};
use crate::upstream::tenants::warn_of_own_only;
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use serde_json::json;

const EXAMPLES: &str = "\
Examples:
  kvtool alarm list
  kvtool alarm disarm

JSON and YAML fields:
  alarms (memberID, and alarm, which is 1 for NOSPACE and 2 for CORRUPT)";

/// List and clear alarms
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
    List(Common),
    /// Clear all alarms, and list those that were cleared
    ///
    /// NOSPACE returns with the next write unless space has been freed, which `kvtool defrag` does.
    #[command(after_help = EXAMPLES)]
    Disarm {
        /// Also clear the fence that `kvtool promote` has raised
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        common: Common,
    },
}

pub(crate) async fn run(args: AlarmArgs) -> Result<()> {
    let (Action::List(common) | Action::Disarm { common, .. }) = &args.action;
    let dialer = Dialer::new(&common.client)?;
    let client = dialer.connect().await?;
    let alarms = list(&client).await?;
    warn_of_own_only(&dialer, &client).await;
    warn_of_full_foundationdb(&client).await;

    if let Action::Disarm { force, .. } = args.action {
        let members = members(&client).await?;
        if !force && alarms.iter().any(|alarm| may_be_fence(alarm, &members)) {
            bail!(refusal(
                "a CORRUPT alarm names no current member, so it may be the fence of a promoted \
                 standby, and later writes to this cluster would be lost: if no standby has taken \
                 over, add --force"
            ));
        }
        disarm(&client, &alarms).await?;
    }

    if alarms.is_empty() && common.output.format == Format::Table {
        return Ok(());
    }

    let mut text = String::new();
    let mut list = Vec::new();
    for alarm in alarms {
        let id = alarm.member_id;
        let name = alarm.alarm().as_str_name();
        text += &format!("memberID:{id} alarm:{name}\n");
        list.push(json!({"memberID": id, "alarm": alarm.alarm}));
    }
    common.output.print(&json!({"alarms": list}), |_| text)
}

/// A full FoundationDB makes puts fail with the error of the NOSPACE alarm, but raises no alarm. So
/// etcd's remedies for that error would succeed and change nothing.
pub(super) async fn warn_of_full_foundationdb(client: &Client) {
    if State::ask(client.transport.clone()).await == Some(State::Full) {
        progress::warn(
            "FoundationDB is out of space, and neither `alarm disarm` nor `defrag` frees any: see \
             `kvtool doctor <connection flags>`",
        );
    }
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
