//! A model of a member's log and state. Its [`History`] is the real one.

use crate::store::raft::{Change, Committed, Facts, Generation, History, Member, Members, Payload};

/// A set of client writes, with one bit for each.
pub(super) type Writes = u128;
/// Every fourth write goes to a tenant, and the others to the server's own instance.
pub(super) const TENANT_WRITES: Writes = Writes::MAX / 15 * 8;
/// The revisions of the server's own instance and of the tenant.
pub(super) type Revisions = [i64; 2];

pub(super) fn after_writes([own, tenant]: Revisions, writes: Writes) -> Revisions {
    let count = |mask: Writes| i64::from((writes & mask).count_ones());
    [own + count(!TENANT_WRITES), tenant + count(TENANT_WRITES)]
}

#[derive(Clone, PartialEq)]
pub(super) struct Entry {
    pub(super) term: u64,
    pub(super) content: Content,
}

#[derive(Clone, PartialEq)]
pub(super) enum Content {
    /// The first entry of a leader.
    Nothing,
    Write(u32),
    Change(Change),
}

#[derive(Clone, Default)]
pub(super) struct Store {
    pub(super) facts: Facts,
    pub(super) term: u64,
    /// All entries from index 1 on. The model decides for each transfer whether they are compacted.
    pub(super) log: Vec<Entry>,
    /// The index of the last snapshot that the member has received. It cannot send earlier entries.
    pub(super) snapshot: usize,
    /// The applied writes, with those from the archive, and the revisions after them.
    pub(super) writes: Writes,
    pub(super) revisions: Revisions,
    /// When the member last had a quorum.
    pub(super) served_ms: i64,
}

impl Store {
    pub(super) fn joining(id: u64, cluster_id: u64) -> Self {
        let mut store = Self::default();
        (store.facts.id, store.facts.members.cluster_id) = (id, cluster_id);
        store
    }

    pub(super) fn bootstrapped(own: Member, cluster_id: u64, generation: Generation) -> Self {
        let mut history = History::new(generation);
        history.resume(1, 1);
        let mut store = Self::joining(own.id, cluster_id);
        (store.facts.members, store.facts.history) =
            (Members::initial(cluster_id, &[own]), Some(history));
        store.term = 1;
        store.append(Content::Nothing);
        store
    }

    pub(super) fn append(&mut self, content: Content) {
        let term = self.term;
        self.log.push(Entry { term, content });
        self.facts.last = (term, self.log.len() as u64);
    }

    pub(super) fn committed(&self) -> usize {
        (self.facts.history.as_ref()).map_or(0, |it| it.committed as usize)
    }

    pub(super) fn generation(&self) -> Option<&Generation> {
        self.facts.history.as_ref().map(|it| &it.generation)
    }

    /// Returns the applied writes and those at the end of the log.
    pub(super) fn all_writes(&self) -> Writes {
        let bit = |entry: &Entry| match entry.content {
            Content::Write(number) => 1 << number,
            _ => 0,
        };
        (self.log[self.committed()..].iter()).fold(self.writes, |writes, it| writes | bit(it))
    }

    pub(super) fn is_voter(&self, id: u64) -> bool {
        self.facts.members.voters().any(|it| it.id == id)
    }

    /// Applies the entries up to `index`.
    pub(super) fn commit(&mut self, index: usize) {
        for at in self.committed()..index {
            let Entry { term, content } = self.log[at].clone();
            let payload = match content {
                Content::Nothing => Payload::Nothing,
                Content::Write(number) => {
                    self.writes |= 1 << number;
                    self.revisions = after_writes(self.revisions, 1 << number);
                    Payload::Data(number.to_be_bytes().to_vec().into())
                }
                Content::Change(change) => {
                    self.change(change);
                    Payload::Nothing
                }
            };
            self.facts.history.as_mut().unwrap().extend(&[Committed {
                index: at as u64 + 1,
                term,
                token: None,
                payload,
            }]);
        }
    }

    fn change(&mut self, change: Change) {
        let cluster = &mut self.facts.members;
        match change {
            Change::Add(member) => {
                let name = member.peer_urls[0].clone();
                cluster.members.insert(member.id, Member { name, ..member });
            }
            Change::Promote(id) => {
                (cluster.members.entry(id)).and_modify(|it| it.is_learner = false);
            }
            Change::Remove(id) => {
                cluster.members.remove(&id);
                cluster.removed.push(id);
                cluster.removed.sort_unstable();
            }
            Change::Update(_) | Change::Publish(_) => unreachable!(),
        }
    }

    /// Keeps the whole log, and makes this member the only one.
    pub(super) fn force(&mut self, generation: Generation) {
        let own = self.facts.members.members[&self.facts.id].clone();
        self.commit(self.log.len());
        let others = Vec::from_iter(self.facts.members.members.keys().copied());
        for id in others.into_iter().filter(|id| *id != own.id) {
            self.change(Change::Remove(id));
        }
        self.facts.members.removed.retain(|id| *id != own.id);
        self.change(Change::Add(own.clone()));
        self.change(Change::Promote(own.id));
        self.facts.history.as_mut().unwrap().generation = generation;
        (self.facts.is_forked, self.facts.is_outdated) = (false, false);
    }

    pub(super) fn describe(&self) -> String {
        let Facts {
            id, members, last, ..
        } = &self.facts;
        let roles = members.members.values();
        let roles = Vec::from_iter(roles.map(|it| (it.id % 1000, &it.name, !it.is_learner)));
        format!(
            "id {id} generation {:?} last {last:?} committed {} writes {:b} forked {} outdated {} \
             {roles:?}",
            self.generation().map(|it| it.id),
            self.committed(),
            self.writes,
            self.facts.is_forked,
            self.facts.is_outdated,
        )
    }
}
