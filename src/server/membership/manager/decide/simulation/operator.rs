//! The operator, who reads the servers' advice and runs `force-new-cluster`.

use super::super::advice::{diagnose, explain};
use super::super::bootstrap::{Step, choose};
use super::super::recovery::{Archived, Backup, Keep, Plan, Refusal, Request, plan};
use super::super::survey::Survey;
use super::store::{Store, Writes, after_writes};
use super::{Archive, Event, Process, World};
use rand::RngExt;

impl World {
    /// Reads the status of a server and runs a command that it names. A careless operator may run an
    /// old one, and may run it on all servers at once, including stopped ones.
    pub(super) fn follow_advice(&mut self, number: usize, is_careless: bool) {
        self.tick();
        if !is_careless {
            self.advice = None;
        }
        if !self.is_down(number) && !self.has_leader(number) {
            let asked = self.ask(number);
            let (survey, desired) = (
                self.survey(&asked),
                &self.servers[..self.hosts[number].size],
            );
            if let (Process::Waiting(id, _), false) = (&self.hosts[number].process, is_careless)
                && let Step::RestoreOnly(_) = choose(&survey, *id, desired, true)
            {
                self.hosts
                    .iter_mut()
                    .for_each(|it| it.disk.replaced.clear());
            }
            let advice = diagnose(&survey).unwrap_or_default();
            if advice.contains("force-new-cluster") {
                self.check_silence(number, &survey);
            }
            self.read_advice(&advice, is_careless);
        }
        let Some((named, keep)) = self.advice else {
            return;
        };
        // The members go on while the command waits for the archive.
        for _ in 0..if self.is_archive_slow { 8 } else { 0 } {
            let other = self.any_host();
            self.manage(other);
            self.run_raft(other, true);
            self.tick();
        }
        // A stopped server cannot be asked, so the command refuses unless `--online` is left out.
        let has_state = self.hosts[named]
            .disk
            .store
            .as_ref()
            .is_some_and(|it| it.generation().is_some());
        if self.is_down(named) && has_state && is_careless && self.random.random_bool(0.2) {
            self.carry_out(named, (Plan::Force(Vec::new()), 0), Keep::Own);
            self.hosts[named].process = Process::Down;
            return;
        }
        let is_everywhere = is_careless && self.random.random_bool(0.5);
        let hosts = (0..self.hosts.len()).filter(|it| *it == named || is_everywhere);
        let hosts = hosts.filter(|it| !self.is_down(*it) && self.hosts[*it].disk.store.is_some());
        let hosts = Vec::from_iter(hosts);
        let plans = Vec::from_iter(hosts.into_iter().map(|it| (it, self.plan(it, keep))));
        let agreeing = || plans.iter().filter(|it| it.1.is_ok()).map(|it| it.0);
        let hears = |one, other| self.heard(one).any(|it| it == other);
        let is_double = agreeing().any(|one| agreeing().any(|it| hears(one, it) && hears(it, one)));
        assert!(
            keep != Keep::Newest || !is_double,
            "two servers agree to the same command"
        );
        for (number, plan) in plans {
            match plan {
                Ok(plan) => self.carry_out(number, plan, keep),
                Err(refusal) if number == named && !is_careless => {
                    let gives_up_archive = refusal.contains("add --keep own");
                    self.advice = gives_up_archive.then_some((named, Keep::Own));
                    self.read_advice(&refusal, false);
                    let Some((number, keep)) = self.advice else {
                        return;
                    };
                    if let Ok(plan) = self.plan(number, keep) {
                        self.carry_out(number, plan, keep);
                    }
                }
                Err(_) => {}
            }
        }
    }

    /// Asserts that a server which takes the others for lost could not know better.
    fn check_silence(&self, number: usize, survey: &Survey<'_>) {
        let is_overruled = survey.working().next().is_none() && self.could_notice_life(number);
        assert!(!is_overruled, "rule 8: a running server is taken for lost");
    }

    /// Returns the archive, if the server can read it and it is that of its member's cluster.
    pub(super) fn readable_archive(&self, number: usize) -> Option<&Archive> {
        let cluster = self.hosts[number]
            .disk
            .store
            .as_ref()?
            .facts
            .members
            .cluster_id;
        let is_readable = self.has_restore_from && !self.is_archive_missing;
        self.archive
            .as_ref()
            .filter(|it| is_readable && it.cluster == cluster)
    }

    /// Remembers one of the commands in `text`. A careful operator takes the first.
    fn read_advice(&mut self, text: &str, is_careless: bool) {
        let commands = Vec::from_iter(text.split("--data-dir '/").skip(1));
        let choice = if is_careless {
            self.random.random_range(0..2)
        } else {
            0
        };
        if let Some(command) = commands.get(choice).or(commands.first()) {
            let (directory, flags) = command.split('`').next().unwrap().split_once('\'').unwrap();
            let keep = flags.strip_prefix(" --keep ").unwrap_or("newest");
            let keep = clap::ValueEnum::from_str(keep, false).unwrap();
            self.advice = Some((directory.parse().unwrap(), keep));
        }
    }

    /// Also returns the writes that the responding members of the same cluster have committed.
    pub(super) fn plan(&mut self, number: usize, keep: Keep) -> Result<(Plan, Writes), String> {
        let times_out = self.is_archive_slow && self.random.random_bool(0.5);
        let own = self.store(number);
        let is_related = |it: &&Store| it.facts.members.cluster_id == own.facts.members.cluster_id;
        let known = self.heard_stores(number).chain([own]).filter(is_related);
        let known = known.fold(0, |writes, it| writes | it.writes);
        let revisions = after_writes(own.revisions, own.all_writes() & !own.writes);
        let instances = || 0..if self.unarchived == 0 { 2 } else { 1 };
        let archived = match self.readable_archive(number) {
            _ if !self.has_restore_from => Archived::Nothing,
            _ if self.is_archive_missing || times_out => Archived::Unreadable(String::new()),
            Some(archive) => Archived::Found(Backup {
                generation: Some(archive.generation.id),
                is_ahead: instances().any(|it| archive.revisions[it] > revisions[it]),
                is_behind: instances().any(|it| archive.revisions[it] < revisions[it]),
                missing: Vec::from_iter(
                    (own.all_writes() & self.unarchived != 0).then(String::new),
                ),
                time_ms: archive.written_ms,
                ..Backup::default()
            }),
            None => Archived::Nothing,
        };
        let (asked, request) = (
            self.ask(number),
            Request {
                keep,
                ..Request::default()
            },
        );
        let survey = self.survey(&asked);
        let plan = plan(&survey, request, &archived);
        match plan {
            Ok(Plan::Join) => {
                self.clients.is_bump_advised |=
                    diagnose(&survey).unwrap().contains("--bump-revision")
            }
            Ok(_) => self.check_silence(number, &survey),
            Err(Refusal::Alive(_)) => self.note(number, "sees a sign of life"),
            Err(_) => {}
        }
        Ok((plan.map_err(|it| explain(&survey, it).to_string())?, known))
    }

    pub(super) fn carry_out(
        &mut self,
        number: usize,
        (plan, mut known): (Plan, Writes),
        keep: Keep,
    ) {
        let (own, id) = (self.store(number).clone(), self.new_id());
        let archive = self.archive.as_ref().filter(|_| self.has_restore_from);
        let archive =
            archive.filter(|it| Some(&it.generation.id) == own.generation().map(|it| &it.id));
        // Revisions cannot tell apart the branches that old copies have made within a generation.
        let archived = archive.map(|it| it.writes);
        let has_forked = archived.is_some_and(|it| {
            it & !own.all_writes() != 0 && own.all_writes() & !self.unarchived & !it != 0
        });
        known |= archived.unwrap_or(0);
        if matches!(plan, Plan::Force(_)) && !own.facts.members.members.contains_key(&own.facts.id)
        {
            return;
        }
        if self.running(number).is_some() {
            self.advance(number, &[Event::MustStop, Event::Stopped, Event::Reset]);
        }
        match plan {
            Plan::Join => self.set_aside(number),
            Plan::Force(abandoned) => {
                let now_ms = self.now_ms;
                let mut generation =
                    (own.generation().unwrap()).forced(id, now_ms, own.facts.last.1);
                generation.abandoned = abandoned;
                self.store_mut(number).force(generation);
                self.store_mut(number).revisions = self.raise(self.store(number).revisions);
                self.note(number, "is forced");
            }
            Plan::Restore(abandoned) => {
                let restored = self.restore(number, id, abandoned);
                self.set_aside(number);
                // The server may crash between the two moves.
                if self.random.random_bool(0.1) {
                    return;
                }
                self.hosts[number].disk.store = restored;
                self.note(number, "takes the archive");
            }
        }
        self.advance(number, &[Event::Reset]);
        let host = &self.hosts[number];
        let needed = host.phase.after(Event::Started).voters_needed(host.size);
        assert!(
            needed == 1 || self.is_down(number),
            "rule 6: the survivor does not serve alone"
        );
        self.restart(number);
        let kept = self.hosts[number]
            .disk
            .store
            .as_ref()
            .map_or(0, |it| it.writes);
        let lost = known & !kept & !self.released;
        assert!(
            keep != Keep::Newest || has_forked || lost == 0,
            "rule 6: the newest is lost"
        );
        self.released |= lost;
    }
}
