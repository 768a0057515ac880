//! `kvtool member` and `kvtool move-leader`: membership changes and leadership transfer.

use super::reply::{Style, shown};
use crate::client::diagnosis::{is_leaderless, requiring_leader};
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::{Client, Dialer};
use crate::error::{Error, UsageError};
use crate::output::encoding::{NAME_CHARS_MAX, printable, shell_word};
use crate::output::{OutputArgs, or_dash, progress, table};
use crate::pb::etcdserverpb::{
    Member, MemberAddRequest, MemberListRequest, MemberPromoteRequest, MemberRemoveRequest,
    MemberUpdateRequest, MoveLeaderRequest, StatusRequest, StatusResponse,
};
use anyhow::Result;
use clap::{Args, Subcommand};
use serde::Serialize;

/// List and change the members of the cluster
///
/// As in etcd, a change that could cost the cluster its quorum is rejected, with exit code 3 or 4.
/// The ID of a removed member cannot be reused.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool member list
  kvtool member add d --peer-urls http://10.0.0.4:2380 --learner
  kvtool member promote d
  kvtool member remove 8211f1d0f64f3269
  kvtool member list -o json | jq -r '.members[].client_urls[]'

To replace a member that has lost its disk, remove it, add it with the same peer URLs, and start it
with an empty data directory and --initial-cluster-state existing. Always remove it first: otherwise
both the failed member and the new one count as unavailable for quorum.

JSON and YAML fields:
  cluster_id, member_id (the affected member; null for list), members (each with id, name,
  started, learner, peer_urls, client_urls); IDs are hexadecimal strings")]
pub struct MemberArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the members
    #[command(after_help = "Examples:\n  kvtool member list -o json")]
    List {
        /// Output format
        #[arg(short, long, value_name = "FORMAT", value_enum, default_value_t = Style::Table)]
        output: Style,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Add a member; start its server afterwards
    #[command(after_help = "\
Examples:
  kvtool member add d --peer-urls http://10.0.0.4:2380 --learner")]
    Add {
        /// Name of the new member, for the printed startup flags and ETCD_* variables
        #[arg(value_name = "NAME", value_parser = member_name)]
        name: Option<String>,
        /// Peer URLs of the new member
        #[arg(long, value_name = "URL,...", value_delimiter = ',', required = true)]
        peer_urls: Vec<String>,
        /// Add it as a learner, which cannot vote until promoted
        #[arg(long)]
        learner: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Remove a member permanently; its server exits
    #[command(
        after_help = "Examples:\n  kvtool member remove d\n  kvtool member remove 8211f1d0f64f3269"
    )]
    Remove {
        /// Name of the member, or its ID in hexadecimal
        member: String,
        #[command(flatten)]
        common: Common,
    },
    /// Change the peer URLs of a member
    #[command(after_help = "\
Examples:
  kvtool member update d --peer-urls http://10.0.0.9:2380")]
    Update {
        /// Name of the member, or its ID in hexadecimal
        member: String,
        /// New peer URLs, which replace the old ones
        #[arg(long, value_name = "URL,...", value_delimiter = ',', required = true)]
        peer_urls: Vec<String>,
        #[command(flatten)]
        common: Common,
    },
    /// Promote a caught-up learner to a voting member
    ///
    /// To make a standby cluster writable, use `kvtool promote` instead.
    #[command(after_help = "Examples:\n  kvtool member promote d")]
    Promote {
        /// Name of the learner, or its ID in hexadecimal
        member: String,
        #[command(flatten)]
        common: Common,
    },
}

/// Connection and output flags.
#[derive(Debug, Args)]
pub(crate) struct Common {
    #[command(flatten)]
    pub(crate) output: OutputArgs,
    #[command(flatten)]
    pub(crate) client: ClientArgs,
}

/// Transfer leadership to another member
///
/// The request goes to the current leader, which must be one of the endpoints.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool move-leader b
  kvtool move-leader 8211f1d0f64f3269 --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379

JSON and YAML fields:
  from, to (member IDs as hexadecimal strings)")]
pub struct MoveLeaderArgs {
    /// Name of the new leader, or its ID in hexadecimal
    member: String,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Serialize)]
struct Report {
    cluster_id: String,
    member_id: Option<String>,
    members: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    id: String,
    name: String,
    started: bool,
    learner: bool,
    peer_urls: Vec<String>,
    client_urls: Vec<String>,
}

impl Row {
    fn status(&self) -> &'static str {
        if self.started { "started" } else { "unstarted" }
    }
}

#[derive(Debug, Serialize)]
struct Moved {
    from: String,
    to: String,
}

/// Asks the cluster for the ID of the member that `text` stands for. This needs no leader.
async fn look_up(client: &mut Client, text: &str) -> Result<u64> {
    let request = client.request(MemberListRequest::default());
    let members = client
        .cluster
        .member_list(request)
        .await?
        .into_inner()
        .members;
    Ok(id_among(&members, text)?)
}

/// Returns the ID for a name or a hexadecimal ID. The server is left to reject an unknown ID.
fn id_among(members: &[Member], text: &str) -> Result<u64, UsageError> {
    let as_id = u64::from_str_radix(text.trim_start_matches("0x"), 16).ok();
    // A member has no name until it has started.
    let is_meant =
        |member: &&Member| Some(member.id) == as_id || (member.name == text && !text.is_empty());
    match Vec::from_iter(members.iter().filter(is_meant))[..] {
        [member] => Ok(member.id),
        [] => as_id.ok_or_else(|| {
            UsageError::new(format!(
                "no member is named {text:?}: see `kvtool member list`"
            ))
        }),
        ref several => {
            let ids = Vec::from_iter(several.iter().map(|member| format!("{:#x}", member.id)));
            Err(UsageError::new(format!(
                "{text:?} stands for several members: give one of the IDs {}",
                ids.join(", ")
            )))
        }
    }
}

/// Checks that a name can appear in `--initial-cluster`.
fn member_name(text: &str) -> Result<String, &'static str> {
    if text.is_empty() || text.contains([',', '=']) {
        return Err("a member name must not be empty or contain ',' or '='");
    }
    Ok(text.to_owned())
}

fn hexadecimal(id: u64) -> String {
    format!("{id:x}")
}

pub(crate) async fn run(args: MemberArgs) -> Result<()> {
    let mut new_name = None;
    let mut is_simple = false;
    let (common, header, member_id, members) = match args.action {
        Action::List { output, client } => {
            is_simple = output == Style::Simple;
            let output = output.output();
            let common = Common { output, client };
            let mut client = Client::connect(&common.client).await?;
            // A linearizable list is current, but needs a leader. An operator needs the list most
            // when there is none, so the member is then asked for its local copy.
            let request = client.request(MemberListRequest { linearizable: true });
            let mut response = client.cluster.member_list(requiring_leader(request)).await;
            if response.as_ref().is_err_and(is_leaderless) {
                progress::warn("the member has no leader, so its list may be out of date");
                let request = client.request(MemberListRequest::default());
                response = client.cluster.member_list(request).await;
            }
            let response = response?.into_inner();
            (common, response.header, None, response.members)
        }
        Action::Add {
            name,
            peer_urls,
            learner,
            common,
        } => {
            new_name = name;
            let mut client = Client::connect(&common.client).await?;
            let request = client.request(MemberAddRequest {
                peer_ur_ls: peer_urls,
                is_learner: learner,
            });
            let response = client.cluster.member_add(request).await?.into_inner();
            let added = response.member.map(|member| member.id);
            (common, response.header, added, response.members)
        }
        Action::Remove { member, common } => {
            let mut client = Client::connect(&common.client).await?;
            let id = look_up(&mut client, &member).await?;
            let request = client.request(MemberRemoveRequest { id });
            let response = client.cluster.member_remove(request).await?.into_inner();
            (common, response.header, Some(id), response.members)
        }
        Action::Update {
            member,
            peer_urls,
            common,
        } => {
            let mut client = Client::connect(&common.client).await?;
            let id = look_up(&mut client, &member).await?;
            let request = client.request(MemberUpdateRequest {
                id,
                peer_ur_ls: peer_urls,
            });
            let response = client.cluster.member_update(request).await?.into_inner();
            (common, response.header, Some(id), response.members)
        }
        Action::Promote { member, common } => {
            let mut client = Client::connect(&common.client).await?;
            let id = look_up(&mut client, &member).await?;
            let request = client.request(MemberPromoteRequest { id });
            let response = client.cluster.member_promote(request).await?.into_inner();
            (common, response.header, Some(id), response.members)
        }
    };

    let report = Report {
        cluster_id: hexadecimal(header.unwrap_or_default().cluster_id),
        member_id: member_id.map(hexadecimal),
        members: members.into_iter().map(row).collect(),
    };
    common.output.print(&report, |report| {
        if is_simple {
            return Vec::from_iter(report.members.iter().map(simple_line)).join("\n");
        }
        draw(report) + &start_instructions(report, new_name.as_deref()).unwrap_or_default()
    })
}

/// Returns instructions for starting the affected member, if it has not started yet.
/// With its name, they include the variables that scripts take from etcdctl's output.
fn start_instructions(report: &Report, given_name: Option<&str>) -> Option<String> {
    let new_name = given_name.unwrap_or("NAME");
    let is_new = |member: &&Row| Some(&member.id) == report.member_id.as_ref() && !member.started;
    let new = report.members.iter().find(is_new)?;
    let entries = report.members.iter().flat_map(|member| {
        // A member has no name until it has started, so its ID stands in for one.
        let name = if member.id == new.id {
            new_name
        } else if member.started {
            member.name.as_str()
        } else {
            member.id.as_str()
        };
        member
            .peer_urls
            .iter()
            .map(move |url| format!("{name}={url}"))
    });

    let initial_cluster = Vec::from_iter(entries).join(",");

    let mut text = format!(
        "\n\nStart it with an empty data directory, its own URLs, and\n  --name {} \
         --initial-cluster-state existing --initial-cluster {}",
        shell_word(new_name),
        shell_word(&initial_cluster),
    );
    if given_name.is_some() {
        text += "\n\nFor etcd, these variables do the same:";
        for (variable, value) in [
            ("NAME", new_name),
            ("INITIAL_CLUSTER", initial_cluster.as_str()),
            (
                "INITIAL_ADVERTISE_PEER_URLS",
                new.peer_urls.join(",").as_str(),
            ),
            ("INITIAL_CLUSTER_STATE", "existing"),
        ] {
            // A shell that reads the line must not expand anything in a member's name.
            let quoted = format!("{value:?}").replace('$', r"\$").replace('`', r"\`");
            text += &format!("\nETCD_{variable}={quoted}");
        }
    }
    Some(text)
}

/// Returns the line that etcdctl prints for a member.
fn simple_line(member: &Row) -> String {
    shown(format!(
        "{}, {}, {}, {}, {}, {}",
        member.id,
        member.status(),
        member.name,
        member.peer_urls.join(","),
        member.client_urls.join(","),
        member.learner
    ))
}

fn row(member: Member) -> Row {
    Row {
        id: hexadecimal(member.id),
        started: !member.name.is_empty(),
        name: member.name,
        learner: member.is_learner,
        peer_urls: member.peer_ur_ls,
        client_urls: member.client_ur_ls,
    }
}

fn draw(report: &Report) -> String {
    let mut table = table(
        &["ID", "NAME", "STATUS", "VOTE", "PEER URLS", "CLIENT URLS"],
        &[],
    );
    let urls = |urls: &[String]| match urls {
        [] => or_dash(None),
        urls => urls.join(", "),
    };
    let name = |member: &Row| printable(member.name.as_bytes(), NAME_CHARS_MAX);

    for member in &report.members {
        table.add_row([
            member.id.clone(),
            or_dash(member.started.then(|| name(member))),
            member.status().to_owned(),
            if member.learner { "learner" } else { "yes" }.to_owned(),
            urls(&member.peer_urls),
            urls(&member.client_urls),
        ]);
    }
    table.draw().trim_end().to_owned()
}

/// Runs `kvtool move-leader`. Only the leader accepts the request, so the endpoints are tried in
/// turn until one reports that it is the leader.
pub(crate) async fn move_leader(args: MoveLeaderArgs) -> Result<()> {
    let MoveLeaderArgs { member, common } = args;
    let dialer = Dialer::new(&common.client)?;
    let mut last_error = None;
    for endpoint in dialer.endpoints() {
        let (mut client, status) = match fetch_status(&dialer, endpoint).await {
            Ok(response) => response,
            Err(error) => {
                last_error = Some(error);
                continue;
            }
        };

        let member_id = status.header.unwrap_or_default().member_id;
        if status.leader == 0 {
            last_error = Some(Error::NoLeader.into());
            continue;
        }
        if status.leader != member_id {
            continue;
        }

        let to = look_up(&mut client, &member).await?;
        let request = client.request(MoveLeaderRequest { target_id: to });
        client.maintenance.move_leader(request).await?;
        let moved = Moved {
            from: hexadecimal(member_id),
            to: hexadecimal(to),
        };
        let render =
            |moved: &Moved| format!("leadership moved from {} to {}", moved.from, moved.to);
        return common.output.print(&moved, render);
    }
    Err(last_error.unwrap_or_else(|| {
        UsageError::new("none of the endpoints is the leader: list all members in --endpoints")
            .into()
    }))
}

async fn fetch_status(dialer: &Dialer, endpoint: &Endpoint) -> Result<(Client, StatusResponse)> {
    let mut client = dialer.connect_to(endpoint).await?;
    let request = client.request(StatusRequest {});
    let status = client.maintenance.status(request).await?.into_inner();
    Ok((client, status))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_is_found_by_name_or_id_unless_that_is_ambiguous() {
        let named = [
            (1, "a"),
            (2, "west"),
            (3, "2"),
            (4, "twin"),
            (5, "twin"),
            (6, ""),
        ];
        let members = named.map(|(id, name)| Member {
            id,
            name: name.to_owned(),
            ..Member::default()
        });
        let find = |text| id_among(&members, text).ok();
        assert_eq!(
            ["a", "west", "0x2", "6", "ff"].map(find),
            [1, 2, 2, 6, 0xff].map(Some)
        );
        assert_eq!(["2", "twin", "east", ""].map(find), [None; 4]);
    }

    #[test]
    fn control_characters_in_names_are_escaped() {
        let member = Member {
            name: "a\nb\u{1b}[0m".to_owned(),
            ..Member::default()
        };
        let table = draw(&Report {
            cluster_id: String::new(),
            member_id: None,
            members: vec![row(member)],
        });
        assert!(table.contains(r"a\nb\u{1b}[0m"), "{table}");
    }
}
