//! The rules on progress, truth and recovery. The standing faults alone decide which of them apply.

use super::clients::{Clients, PATIENCE, Probe, WINDOW};
use super::operator::{COMMAND_LIMIT, ask, get, save_snapshot, succeeded};
use super::servers::Servers;
use super::{ELECTION_TIMEOUT, elections};
use Rule::*;
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// How long a rule is tried, after the first probes have had their time.
const LIMIT: Duration = elections(30);
/// The longest pause of a member's writes that the end of a fault may cause.
const PAUSE_LIMIT: Duration = elections(15);

/// What a running member must do.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Rule {
    /// Progress: a member of a sound quorum serves reads and writes.
    Serves,
    /// Progress: so does a member whose syncs are late, if it reaches that quorum.
    ServesFromPeer,
    /// Progress: a member that is cut off from a quorum refuses, so that its clients can go there.
    Refuses,
    /// Progress: a member whose store is full serves reads, and rejects puts at once.
    RejectsPuts,
    /// Progress: the end of a fault does not interrupt a member of a quorum that was serving.
    KeepsServing,
    /// Truth: a member of a quorum that serves passes `/readyz`.
    Ready,
    /// Truth: a member that cannot read or cannot count fails `/readyz` and `status --check`.
    Unready,
    /// Truth: `doctor` has a finding if any member cannot write or cannot count.
    Diagnoses,
    /// Truth: a watch that requires a leader gets its events or an error.
    Watches,
    /// Truth: `/metrics` and `/livez` respond, and the latter passes if the disk is good.
    Responds,
    /// Recovery: a member with a good disk gives its status and a snapshot.
    GivesCopy,
}

impl Rule {
    /// Returns the rules that are paired with `true`.
    pub fn select(rules: impl IntoIterator<Item = (Self, bool)>) -> Vec<Self> {
        let applying = rules.into_iter().filter(|(_, applies)| *applies);
        applying.map(|(rule, _)| rule).collect()
    }
}

/// A rule that a member has not met in time.
pub struct Violation {
    rule: Rule,
    member: usize,
    endpoint: String,
    reason: anyhow::Error,
}

impl Violation {
    pub fn text(&self, phase: &str) -> String {
        format!(
            "VIOLATION of {:?} {phase}, member {} ({}): {}",
            self.rule, self.member, self.endpoint, self.reason
        )
    }
}

/// Returns the members that must serve, and are serving now.
pub fn serving(site: &impl Servers, clients: &Clients) -> Vec<usize> {
    site.all()
        .filter(|member| site.rules_for(*member).contains(&Serves))
        .filter(|member| all_probes(clients, *member, is_served).is_ok())
        .collect()
}

/// Checks all rules after a fault has begun or ended. If it has ended,
/// `served` has the members that were [`serving`] until then.
pub async fn check(site: &impl Servers, clients: &Clients, served: &[usize]) -> Vec<Violation> {
    let changed = Instant::now();
    sleep(WINDOW + PATIENCE).await;
    let check = Check {
        site,
        clients,
        changed,
        began: Instant::now(),
        newest: clients.newest(),
    };
    let mut checks = Vec::new();
    for member in site.all() {
        for rule in site.rules_for(member) {
            checks.push(check.within(LIMIT, rule, member));
        }
    }
    let mut violations = join_all(checks).await;
    for member in served {
        violations.push(check.within(Duration::ZERO, KeepsServing, *member).await);
    }
    violations.into_iter().flatten().collect()
}

struct Check<'a> {
    site: &'a dyn Servers,
    clients: &'a Clients,
    changed: Instant,
    began: Instant,
    /// The newest revision that was acknowledged when the check began.
    newest: i64,
}

impl Check<'_> {
    async fn within(&self, limit: Duration, rule: Rule, member: usize) -> Option<Violation> {
        loop {
            let reason = self.attempt(rule, member).await.err()?;
            if self.began.elapsed() >= limit {
                return Some(Violation {
                    rule,
                    member,
                    endpoint: self.site.endpoint(member),
                    reason,
                });
            }
            sleep(ELECTION_TIMEOUT).await;
        }
    }

    async fn attempt(&self, rule: Rule, member: usize) -> Result<()> {
        let site = self.site;
        let endpoint = &site.endpoint(member);
        match rule {
            Serves | ServesFromPeer => all_probes(self.clients, member, is_served)?,
            Refuses => all_probes(self.clients, member, Probe::ended_in_time)?,
            RejectsPuts => all_probes(self.clients, member, |probe| {
                probe.ended_in_time() && probe.revision.is_some() == probe.written.is_none()
            })?,
            KeepsServing => {
                let pause = self.longest_pause(member);
                ensure!(pause <= PAUSE_LIMIT, "no put succeeded for {pause:.0?}");
            }
            Ready => {
                if site.is_healthy() || all_probes(self.clients, member, is_served).is_ok() {
                    ensure!(get(endpoint, "/readyz").await? == 200, "/readyz fails");
                }
            }
            Unready => {
                if self.is_sick(member, |probe| probe.written.is_none()) {
                    let status = ask(endpoint, &["status", "--check"], COMMAND_LIMIT);
                    let (code, status) = tokio::join!(get(endpoint, "/readyz"), status);
                    ensure!(code.ok() != Some(200), "/readyz passes");
                    ensure!(!status?.status.success(), "`status --check` passes");
                }
            }
            Diagnoses => {
                if site
                    .all()
                    .any(|one| self.is_sick(one, |probe| probe.written.is_some()))
                {
                    let output = ask(
                        endpoint,
                        &["doctor", "--no-keys", "-o", "json"],
                        COMMAND_LIMIT,
                    )
                    .await?;
                    let report: serde_json::Value =
                        serde_json::from_slice(&output.stdout).unwrap_or_default();
                    // Such a member looks like one behind a firewall: only its peers reach it.
                    let is_reported = site.all().any(|one| site.hangs_in_shutdown(one))
                        && report["not_checked"]
                            .to_string()
                            .contains("was not reached");
                    ensure!(
                        is_reported || report["findings"][0].is_object(),
                        "`doctor` has no finding ({})",
                        output.status
                    );
                }
            }
            Watches => {
                let (watched, failed) = self
                    .clients
                    .seen(member, |seen| (seen.watched, seen.watch_failed));
                ensure!(
                    watched >= self.newest || failed > Some(self.began),
                    "the watch is silent at revision {watched} of {}",
                    self.newest
                );
            }
            Responds => {
                ensure!(get(endpoint, "/metrics").await? == 200, "/metrics fails");
                let code = get(endpoint, "/livez").await?;
                ensure!(code == 200 || !site.is_sound(member), "/livez fails");
            }
            GivesCopy => {
                succeeded(ask(endpoint, &["status"], COMMAND_LIMIT).await?)?;
                save_snapshot(site, member).await?;
            }
        }
        Ok(())
    }

    /// Returns whether a member cannot count, or has lately served none of the selected probes.
    fn is_sick(&self, member: usize, selects: fn(&Probe) -> bool) -> bool {
        let mut probes = self.clients.window(member).into_iter().filter(selects);
        self.site.cannot_count(member) || probes.all(|probe| probe.revision.is_none())
    }

    fn longest_pause(&self, member: usize) -> Duration {
        let mut times = vec![self.changed, Instant::now()];
        self.clients.seen(member, |seen| {
            let puts = seen
                .probes
                .iter()
                .filter(|probe| probe.written.is_some() && probe.revision.is_some());
            times.extend(
                puts.filter_map(|put| put.ended)
                    .filter(|ended| *ended > self.changed),
            );
        });
        times.sort();
        times
            .windows(2)
            .map(|pair| pair[1] - pair[0])
            .max()
            .unwrap_or_default()
    }
}

fn is_served(probe: &Probe) -> bool {
    probe.revision.is_some() && probe.ended_in_time()
}

fn all_probes(clients: &Clients, member: usize, is_good: fn(&Probe) -> bool) -> Result<()> {
    let probes = clients.window(member);
    ensure!(
        probes.iter().any(|probe| probe.written.is_some()),
        "no put was sent"
    );
    let bad = probes.iter().filter(|probe| !is_good(probe)).count();
    ensure!(
        bad == 0,
        "{bad} of {} requests failed or were held",
        probes.len()
    );
    Ok(())
}
