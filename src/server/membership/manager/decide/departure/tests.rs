use super::super::leader::{Leader, Removal};
use super::super::survey::Reply;
use super::*;
use crate::peer::raft::{Described, Report};
use crate::server::settings::membership::Server;
use crate::store::raft::{Member, Members};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// The reports of the members 1 to `size`. A server that has exited has none.
fn healthy(size: u64) -> Vec<Option<Report>> {
    let report = |id| Report {
        id,
        has_leader: true,
        applied: Some(9),
        connected: (1..=size).collect(),
        ..Report::default()
    };
    (1..=size).map(report).map(Some).collect()
}

fn servers(size: usize) -> Vec<Server> {
    let server = |index| Server {
        name: format!("m{index}"),
        urls: vec![format!("http://m{index}")],
    };
    (0..size).map(server).collect()
}

/// Returns what each server responds, if they all have applied the same membership.
fn describe(reports: &[Option<Report>]) -> Vec<Option<Described>> {
    let member = |(server, id): (Server, u64)| Member {
        id,
        peer_urls: server.urls,
        ..Member::default()
    };
    let members = servers(reports.len()).into_iter().zip(1..).map(member);
    let cluster = Members::initial(7, &Vec::from_iter(members));
    let describe = |report: &Option<Report>| {
        let (cluster, report) = (cluster.clone(), report.clone()?);
        Some(Described { cluster, report })
    };
    reports.iter().map(describe).collect()
}

fn survey<T>(all: &[Option<Described>], own: usize, decision: impl Fn(&Survey<'_>) -> T) -> T {
    let servers = servers(all.len());
    let reply = |it: usize| Reply::new(&servers[it], all[it].clone().ok_or(String::new()));
    let replies = Vec::from_iter((0..all.len()).filter(|it| *it != own).map(reply));
    let described = all[own].as_ref().expect("it runs");
    decision(&Survey::new(&servers[own], described, &replies))
}

fn decide(reports: &[Option<Report>], own: usize, decision: fn(&Survey<'_>) -> bool) -> bool {
    survey(&describe(reports), own, decision)
}

fn leaves(survey: &Survey<'_>) -> bool {
    may_leave(survey, 9, false)
}

#[test]
fn server_waits_for_a_peer_that_is_down_behind_or_not_connected() {
    assert!(decide(&healthy(3), 0, leaves) && decide(&healthy(1), 0, leaves));
    let faults: [fn(&mut Option<Report>); 3] = [
        |it| *it = None,
        |it| it.iter_mut().for_each(|it| it.applied = Some(8)),
        |it| it.iter_mut().for_each(|it| it.connected = vec![1, 2]),
    ];
    for fault in faults {
        let (mut three, mut five) = (healthy(3), healthy(5));
        fault(&mut three[1]);
        fault(&mut five[1]);
        assert!(!decide(&three, 0, leaves) && decide(&five, 0, leaves));
    }
}

#[test]
fn server_does_not_count_on_a_member_whose_removal_it_has_not_applied() {
    let mut all = describe(&healthy(3));
    assert!(survey(&all, 1, leaves));
    all[0].as_mut().unwrap().cluster.members.remove(&3);
    assert!(!survey(&all, 1, leaves));
}

#[test]
fn restarted_server_waits_only_for_voters_that_others_reach() {
    let mut reports = healthy(3);
    reports[2] = None;
    for (index, is_ready) in [(0, false), (1, true)] {
        reports[index]
            .iter_mut()
            .for_each(|it| it.connected = vec![1, 2]);
        assert_eq!(decide(&reports, 0, is_connected), is_ready);
    }
}

/// Servers that get signals at any time, while the first one stays and leads.
struct Simulation {
    running: Vec<Option<Described>>,
    /// The replies of each server's present survey. Each one is from another moment.
    replies: Vec<Vec<Option<Described>>>,
    /// The servers that have decided to exit. They still respond for a while.
    spared: Vec<usize>,
    desired: usize,
    /// The member whose removal the leader has proposed.
    proposed: Option<u64>,
}

impl Simulation {
    fn leader(&mut self) -> &mut Described {
        self.running[0].as_mut().expect("it stays")
    }

    /// Adds a reply to the survey of `own`, and returns the survey once it is complete.
    fn ask(&mut self, own: usize) -> Option<Vec<Option<Described>>> {
        let Some(reply) = self.running.get(self.replies[own].len()) else {
            let mut replies = std::mem::take(&mut self.replies[own]);
            replies[own].clone_from(&self.running[own]);
            return Some(replies);
        };
        self.replies[own].push(reply.clone());
        None
    }

    fn stop(&mut self, own: usize) {
        let Some(Described { report, .. }) = &mut self.running[own] else {
            return;
        };
        if !report.is_leaving {
            (report.is_stopping, report.is_leaving) = (true, true);
        } else if let Some(replies) = self.ask(own) {
            match survey(&replies, own, leaves) {
                true => self.spared.push(own),
                false => self.running[own].as_mut().unwrap().report.is_leaving = false,
            }
        }
    }

    fn lead(&mut self) {
        if let Some(id) = self.proposed.take() {
            self.leader().cluster.members.remove(&id);
            return;
        }
        let Some(replies) = self.ask(0) else {
            return;
        };
        let leader = Leader {
            id: 1,
            cluster: &self.leader().cluster.clone(),
            desired: &servers(self.desired),
            keeps_all: false,
            connected: &Vec::from_iter(self.running.iter().flatten().map(|it| it.report.id)),
            earlier: 0,
        };
        let id = match survey(&replies, 0, |it| leader.removal(it)) {
            Removal::Remove(id) => Some(id),
            _ => None,
        };
        let was_removing = std::mem::replace(&mut self.leader().report.is_leaving, id.is_some());
        self.proposed = id.filter(|_| was_removing);
    }
}

#[test]
fn servers_that_stop_while_the_cluster_shrinks_keep_the_quorum_of_those_that_stay() {
    let (mut exits, mut shrunk) = (0, 0);
    for seed in 0..400 {
        let mut random = SmallRng::seed_from_u64(seed);
        let size = random.random_range(3..=5);
        let (resize_at, desired) = (random.random_range(0..80), random.random_range(1..=size));
        let mut site = Simulation {
            running: describe(&healthy(size as u64)),
            replies: vec![Vec::new(); size],
            spared: Vec::new(),
            desired: size,
            proposed: None,
        };
        // Most servers that get a signal are those that the cluster no longer needs.
        let first_stopped = if seed % 4 == 0 {
            1
        } else {
            desired.min(size - 1)
        };
        for step in 0..400 {
            if step == resize_at {
                site.desired = desired;
            }
            let own = random.random_range(1..size);
            match random.random_range(0..20) {
                0 if site.spared.contains(&own) => site.running[own] = None,
                1 => {
                    let cluster = site.leader().cluster.clone();
                    (site.running[own].iter_mut()).for_each(|it| it.cluster = cluster.clone());
                }
                2..10 => site.lead(),
                _ if own >= first_stopped && !site.spared.contains(&own) => site.stop(own),
                _ => {}
            }
            let voters = Vec::from_iter(site.leader().cluster.voters().map(|it| it.id));
            let stays = |id: &&u64| !site.spared.contains(&(**id as usize - 1));
            let staying = voters.iter().filter(stays).count();
            assert!(staying >= quorum(voters.len()), "seed {seed}");
        }
        exits += site.spared.len();
        shrunk += usize::from(desired < size && site.leader().cluster.members.len() == desired);
    }
    assert!(exits > 200 && shrunk > 100, "{exits}, {shrunk}");
}
