//! What the manager and the backup do in the simulation. The assertions compare their
//! decisions with the true contents of the disks.

use super::super::bootstrap::{Step, choose};
use super::super::leader::{Leader, Removal, shortfall};
use super::super::review::{Reason, Verdict, committed_elsewhere, review};
use super::super::survey::{Reply, Survey};
use super::store::Store;
use super::{Archive, Event, Liveness, Phase, Process, Running, World};
use crate::peer::raft::{Described, Report};
use crate::store::raft::{Abandoned, Change, Generation, Member, Relation};
use rand::RngExt;
use std::path::Path;

/// A server's description of itself, and the replies of the others.
pub(super) struct Asked(usize, Described, Vec<Reply<'static>>);

impl World {
    fn member(&self, number: usize, id: u64) -> Member {
        let server = &self.servers[number];
        Member {
            id,
            name: server.name.clone(),
            peer_urls: server.urls.clone(),
            ..Member::default()
        }
    }

    pub(super) fn new_id(&mut self) -> u64 {
        self.random.random_range(1..1 << 40)
    }

    fn describe(&self, number: usize, caller: u64) -> Described {
        let host = &self.hosts[number];
        let mut described = match &host.process {
            Process::Waiting(id, _) => {
                let report = Report {
                    has_replaced: !host.disk.replaced.is_empty(),
                    ..Report::default()
                };
                Described::of_waiting(&self.member(number, *id), report)
            }
            _ => {
                let directory = ["/0", "/1", "/2", "/3", "/4"][number];
                Described::of_member(self.store(number).facts.clone(), Path::new(directory))
            }
        };
        let report = &mut described.report;
        report.is_caller_removed = described.cluster.was_removed(caller);
        report.has_leader = self.has_leader(number);
        (report.desired, report.urls) = (host.size as u64, self.servers[number].urls.clone());
        (report.least_term, report.least_index) =
            self.running(number).map_or((0, 0), |it| it.least);
        let mut liveness = host.liveness.clone();
        liveness.served_ms = host.disk.store.as_ref().map_or(0, |it| it.served_ms);
        (report.contacts, report.served_ms) =
            (liveness.contacts(self.now_ms), Some(liveness.served_ms));
        report.is_archive_written = liveness.is_archive_written(self.now_ms);
        described
    }

    pub(super) fn ask(&self, number: usize) -> Asked {
        self.ask_without(number, &[])
    }

    fn ask_without(&self, number: usize, ignored: &[usize]) -> Asked {
        let caller = self.caller_id(number);
        let ask = |other: usize| {
            let address = self.hosts[other].address;
            let described = (self.can_call(number, address) && !ignored.contains(&other))
                .then(|| self.describe(address, caller));
            Reply::new(&self.servers[other], described.ok_or(String::new()))
        };
        let replies = (0..self.hosts.len()).filter(|it| *it != number).map(ask);
        Asked(number, self.describe(number, 0), replies.collect())
    }

    pub(super) fn survey<'a>(&self, Asked(number, own, replies): &'a Asked) -> Survey<'a> {
        let mut survey = Survey::new(&self.servers[*number], own, replies);
        survey.listening = survey.missing_urls().into_iter().find(|(server, _)| {
            let other = self.servers.iter().position(|it| it == *server).unwrap();
            self.can_connect(*number, self.hosts[other].address)
        });
        survey
    }

    /// Returns the other hosts whose own replies the server `number` gets.
    pub(super) fn heard(&self, number: usize) -> impl Iterator<Item = usize> + Clone {
        (0..self.hosts.len()).filter(move |it| {
            *it != number && self.hosts[*it].address == *it && self.can_call(number, *it)
        })
    }

    pub(super) fn heard_stores(&self, number: usize) -> impl Iterator<Item = &Store> + Clone {
        (self.heard(number)).filter_map(|it| self.hosts[it].disk.store.as_ref())
    }

    fn verdict(&self, survey: &Survey<'_>, number: usize) -> Verdict {
        let desired = &self.servers[..self.hosts[number].size];
        review(survey, desired.iter().all(|it| survey.get(it).is_some()))
    }

    /// Starts the server if it is down, and runs one round of its manager.
    pub(super) fn manage(&mut self, number: usize) {
        if self.is_down(number) {
            let host = &mut self.hosts[number];
            (host.phase, host.liveness) = (Phase::default(), Liveness::new(self.now_ms));
            self.restart(number);
            // The other servers may see this one before it has seen them.
            if self.random.random_bool(0.3) {
                return;
            }
        }
        let (before, asked) = (self.stored(), self.ask(number));
        let survey = self.survey(&asked);
        self.check_forced_members(number, &survey);
        match self.hosts[number].process {
            Process::Waiting(id, _) => self.find_cluster(number, id, &survey),
            Process::Stopped => self.review_member(number, &survey),
            _ => self.watch(number, &survey),
        }
        assert_eq!(
            before & !self.stored(),
            0,
            "rule 1: a server has deleted the last copy"
        );
    }

    /// Asserts that a member which has gone on serving does not stop for one that was forced.
    fn check_forced_members(&mut self, number: usize, survey: &Survey<'_>) {
        let own = self.hosts[number].disk.store.as_ref();
        let Some(own) = own.filter(|it| it.facts.members.voters().count() > 2) else {
            return;
        };
        let is_forced = |it: &Store| {
            it.generation().is_some_and(|new| {
                new.ancestors.contains(&own.generation().unwrap().id)
                    && new.abandoned.is_empty()
                    && new.started_ms < own.served_ms
            }) && it.facts.members.members.len() == 1
                && own.writes & !it.writes != 0
        };
        let is_forced = |it: &usize| self.hosts[*it].disk.store.as_ref().is_some_and(is_forced);
        let forced = Vec::from_iter(self.heard(number).filter(is_forced));
        let without = || self.verdict(&self.survey(&self.ask_without(number, &forced)), number);
        if !forced.is_empty() && without() == Verdict::Run {
            assert_eq!(
                self.verdict(survey, number),
                Verdict::Run,
                "rule 9: a forced member wins"
            );
            self.note(number, "outlives a forced member");
        }
    }

    pub(super) fn restart(&mut self, number: usize) {
        self.hosts[number].process = match self.hosts[number].disk.store {
            Some(_) => Process::Stopped,
            None => Process::Waiting(self.new_id(), None),
        };
    }

    fn start(&mut self, number: usize, store: Store) {
        self.hosts[number].disk.store = Some(store);
        self.hosts[number].process = Process::Running(Running::default());
        self.advance(number, &[Event::Started]);
    }

    fn find_cluster(&mut self, number: usize, id: u64, survey: &Survey<'_>) {
        let size = self.hosts[number].size;
        let step = match choose(survey, id, &self.servers[..size], true) {
            Step::Join(cluster) => {
                return self.start(number, Store::joining(id, cluster.cluster_id));
            }
            Step::ChangeId => return self.restart(number),
            Step::Wait(_) => return,
            step => step,
        };
        // The servers beyond the size cannot stop a bootstrap while they are unreachable.
        let asked = || {
            (0..size)
                .chain(self.heard(number))
                .map(|it| &self.hosts[it].disk)
        };
        assert!(
            asked().all(|it| it.store.is_none()),
            "rule 3: a server has a member"
        );
        let has_existed = asked().any(|it| !it.replaced.is_empty());
        if let Process::Waiting(_, Some(restored)) = &self.hosts[number].process {
            self.hosts[number].disk.store = Some(*restored.clone());
            self.restart(number);
            self.advance(number, &[Event::Bootstrapped]);
            self.note(number, "restores the archive");
        } else if self.has_restore_from && (self.is_archive_missing || self.archive.is_some()) {
            let restored = self.restore(number, id, Vec::new()).map(Box::new);
            self.hosts[number].process = Process::Waiting(id, restored);
        } else if step == Step::Bootstrap {
            assert!(
                !has_existed,
                "rule 3: a server keeps the store of a cluster"
            );
            let (own, generation) = (self.member(number, id), Generation::first(id, self.now_ms));
            self.advance(number, &[Event::Bootstrapped]);
            self.start(number, Store::bootstrapped(own, id, generation));
            self.note(number, "bootstraps");
        }
    }

    pub(super) fn restore(
        &mut self,
        number: usize,
        id: u64,
        abandoned: Vec<Abandoned>,
    ) -> Option<Store> {
        let archive = self.archive.clone().filter(|_| !self.is_archive_missing)?;
        let mut generation = (archive.generation).restored(self.new_id(), self.now_ms, true);
        generation.abandoned = abandoned;
        let mut store = Store::bootstrapped(self.member(number, id), archive.cluster, generation);
        (store.writes, store.revisions) = (archive.writes, self.raise(archive.revisions));
        Some(store)
    }

    fn review_member(&mut self, number: usize, survey: &Survey<'_>) {
        let own = self.store(number);
        match self.verdict(survey, number) {
            Verdict::Run => {
                let is_alone = own
                    .facts
                    .members
                    .voters()
                    .map(|it| it.id)
                    .eq([own.facts.id]);
                for other in self.heard(number).filter(|it| is_alone && self.leads(*it)) {
                    let lacked = self.store(other).writes & !own.all_writes() & !self.released;
                    let is_chosen = own.generation().is_some_and(|it| !it.abandoned.is_empty());
                    assert!(
                        lacked == 0 || is_chosen || has_served_since(own, self.store(other)),
                        "rule 4: an outdated copy takes writes"
                    );
                }
                self.hosts[number].process = Process::Running(Running::default());
                self.advance(number, &[Event::Started]);
                self.note_committed(number, survey);
            }
            Verdict::SetAside(reason) => {
                let is_kept = self
                    .heard_stores(number)
                    .any(|it| own.writes & !it.writes == 0);
                let has_left = own.facts.members.was_removed(own.facts.id) || own.writes == 0;
                let is_chosen = reason == Reason::Abandoned;
                assert!(is_kept || has_left || is_chosen, "rule 2: {reason}");
                self.set_aside(number);
            }
            Verdict::Forked if own.facts.is_forked => {}
            Verdict::Forked => {
                self.store_mut(number).facts.is_forked = true;
                self.note(number, "has forked");
            }
            Verdict::Outdated => self.store_mut(number).facts.is_outdated = true,
        }
    }

    pub(super) fn set_aside(&mut self, number: usize) {
        let disk = &mut self.hosts[number].disk;
        let store = disk.store.take().unwrap();
        disk.replaced.retain(|older| !contains(&store, older));
        disk.replaced.push(store);
        self.restart(number);
        self.note(number, "is set aside");
    }

    fn note_committed(&mut self, number: usize, survey: &Survey<'_>) {
        let own = self.store(number);
        let is_ahead = |it: &&Store| {
            let facts = &it.facts;
            it.generation() == own.generation()
                && contains(it, own)
                && !facts.is_forked
                && !facts.is_outdated
        };
        let ahead = self
            .heard_stores(number)
            .filter(is_ahead)
            .max_by_key(|it| it.committed());
        let seen = ahead.map(|it| {
            let term = it.log[..it.committed()].last().map_or(0, |it| it.term);
            ((term, it.committed() as u64), it.writes)
        });
        if let Process::Running(running) = &mut self.hosts[number].process {
            running.least = running.least.max(committed_elsewhere(survey));
            running.seen = running.seen.max(seen.unwrap_or_default());
        }
    }

    fn watch(&mut self, number: usize, survey: &Survey<'_>) {
        let own = self.store(number);
        if self.verdict(survey, number) != Verdict::Run {
            let is_cause = |it: usize| {
                let theirs = self.hosts[it].disk.store.as_ref();
                self.has_leader(it)
                    || theirs.is_some_and(|it| {
                        it.generation().is_some_and(|it| !it.abandoned.is_empty())
                            || has_served_since(it, own)
                            || it.facts.members.was_removed(own.facts.id)
                            || it.generation() == own.generation() && contains(it, own)
                    })
            };
            let has_cause =
                self.heard(number).any(is_cause) || own.facts.members.was_removed(own.facts.id);
            assert!(
                !self.leads(number) || has_cause,
                "rule 4: a copy stops a working cluster"
            );
            self.hosts[number].process = Process::Stopped;
            self.advance(number, &[Event::MustStop, Event::Stopped, Event::Reset]);
            return self.note(number, "stops its member");
        }
        let is_rival = |it: &usize| {
            self.has_leader(number) && self.has_leader(*it) && {
                let theirs = self.store(*it);
                let has_forked =
                    own.writes & !theirs.writes != 0 && theirs.writes & !own.writes != 0;
                (has_forked || theirs.generation() != own.generation())
                    && self.heard(*it).any(|it| it == number)
            }
        };
        for rival in self.heard(number).filter(is_rival) {
            let verdict = self.verdict(&self.survey(&self.ask(rival)), rival);
            assert_ne!(
                verdict,
                Verdict::Run,
                "rule 5: m{number} and m{rival} are healthy"
            );
        }
        for older in &self.hosts[number].disk.replaced {
            let is_reported = !contains(own, older);
            assert!(
                is_reported || older.writes & !own.writes == 0,
                "rule 2: no report"
            );
        }
        self.note_committed(number, survey);
        if self.leads(number) {
            self.lead(number, survey);
        }
    }

    fn lead(&mut self, number: usize, survey: &Survey<'_>) {
        let (own, size) = (self.store(number), self.hosts[number].size);
        let cluster = own.facts.members.clone();
        let connected =
            Vec::from_iter(self.peers(number).iter().map(|it| self.store(*it).facts.id));
        let leader = Leader {
            id: own.facts.id,
            cluster: &cluster,
            desired: &self.servers[..size],
            keeps_all: false,
            connected: &connected,
            earlier: 1,
        };
        for (server, changes) in leader.advances(survey) {
            let host = self.servers.iter().position(|it| it == server).unwrap();
            let is_empty = self.hosts[host].disk.store.is_none();
            assert!(
                is_empty || changes.len() < 2,
                "a member with its data is replaced"
            );
            for change in changes {
                if !self.leads(number) || !self.change(number, change) {
                    break;
                }
            }
        }
        match leader.removal(survey) {
            _ if !self.leads(number) => {}
            Removal::Remove(id) => {
                let agreeing = self.hosts.iter().filter(|it| it.size == size).count();
                assert!(
                    2 * agreeing > cluster.voters().count(),
                    "a minority's size removes members"
                );
                self.change(number, Change::Remove(id));
            }
            // Another member campaigns first in the next round.
            Removal::TransferTo(_) => self.hosts[number].process = Process::Down,
            Removal::None | Removal::Wait(_) => {}
        }
    }

    pub(super) fn back_up(&mut self, number: usize) {
        if !self.has_quorum(number) || self.is_archive_missing {
            return;
        }
        let own = self.store(number);
        let (cluster, generation) = (own.facts.members.cluster_id, own.generation().unwrap());
        if let Some(archive) = &self.archive {
            let owner = archive.generation.id;
            let is_ahead = owner != generation.id || archive.writes & !own.writes == 0;
            if !generation.may_continue(owner, archive.written_ms) || !is_ahead {
                return;
            }
            let is_heir = owner == generation.id || generation.ancestors.contains(&owner);
            assert!(
                is_heir && cluster == archive.cluster,
                "rule 7: another cluster writes"
            );
        }
        self.archive = Some(Archive {
            cluster,
            generation: generation.clone(),
            writes: own.writes & !self.unarchived,
            revisions: own.revisions,
            written_ms: self.now_ms,
        });
    }

    /// Restores the archive somewhere else, and forces that copy.
    pub(super) fn drill(&mut self) {
        let ids = [self.new_id(), self.new_id()];
        if let Some(Archive {
            generation,
            written_ms,
            ..
        }) = &self.archive
        {
            let copy = generation.restored(ids[0], self.now_ms, false);
            for copy in [copy.forced(ids[1], self.now_ms, 1), copy] {
                assert!(
                    !copy.may_continue(generation.id, *written_ms),
                    "rule 7: a copy writes"
                );
            }
        }
    }

    /// Returns whether `status --check` passes on the first `size` servers, and no other one runs.
    pub(super) fn is_healthy(&self, size: usize) -> bool {
        let leaders = Vec::from_iter((0..self.hosts.len()).filter(|it| self.leads(*it)));
        let [leader] = leaders[..] else {
            return false;
        };
        (0..size).all(|it| self.has_leader(it) && self.is_ready(it))
            && self.store(leader).facts.members.members.len() == size
            && shortfall(&self.survey(&self.ask(leader)), &self.servers[..size]).is_none()
    }
}

/// Returns whether the histories show that `store` has all entries of `other`.
fn contains(store: &Store, other: &Store) -> bool {
    let Some(theirs) = &other.facts.history else {
        return true;
    };
    (store.facts.history.as_ref()).is_some_and(|it| it.compare(theirs) == Relation::Contains)
}

/// Returns whether `old` has had a quorum after a recovery has replaced its generation by that of `new`.
fn has_served_since(old: &Store, new: &Store) -> bool {
    let generations = old.generation().zip(new.generation());
    generations
        .is_some_and(|(own, new)| new.ancestors.contains(&own.id) && new.started_ms < old.served_ms)
}
