//! The table of faults, and what a cluster can still do while some of them stand.
//!
//! Members are numbered by their roles: member 0 leads when the first fault begins.

use Kind::*;

/// A kind of fault.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
pub enum Kind {
    /// Two members lose all packets between them.
    CutLink,
    /// A member's connections to another one fail, but those in the other direction work.
    OneWayLink,
    /// A member loses all packets from and to its peers.
    Isolation,
    /// A member loses only the large ones, as with a wrong MTU.
    LargePacketLoss,
    /// A member is far from its peers.
    Distance,
    SlowSyncs,
    StalledSyncs,
    /// Every read hangs that the member's small caches cannot serve.
    HungReads,
    FullDisk,
    Freeze,
    Kill,
    Stop,
    /// All other members are killed.
    Alone,
}

/// All kinds. The faults of a pair begin in this order, and also end in it.
pub const KINDS: [Kind; 13] = [
    CutLink,
    OneWayLink,
    Isolation,
    LargePacketLoss,
    Distance,
    SlowSyncs,
    StalledSyncs,
    HungReads,
    FullDisk,
    Freeze,
    Kill,
    Stop,
    Alone,
];

/// A fault of one member, or of its link to `peer`.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub struct Fault {
    pub kind: Kind,
    pub member: usize,
    pub peer: Option<usize>,
}

/// The faults of one member's process and disk.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Member {
    pub process: Option<Kind>,
    pub disk: Option<Kind>,
}

/// What happens to the packets from one member to another.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Link {
    pub drops_all: bool,
    pub drops_to_listener: bool,
    pub drops_large: bool,
    pub is_long: bool,
}

/// The combined effect of the standing faults.
#[derive(Clone, PartialEq)]
pub struct Condition {
    pub members: Vec<Member>,
    pub links: Vec<Vec<Link>>,
}

impl Condition {
    pub fn of(size: usize, faults: &[Fault]) -> Self {
        let mut condition = Self {
            members: vec![Member::default(); size],
            links: vec![vec![Link::default(); size]; size],
        };
        for fault in faults {
            condition.add(*fault);
        }
        condition
    }

    /// Adds a fault. It changes nothing where an earlier fault hides it.
    fn add(&mut self, Fault { kind, member, peer }: Fault) {
        let is_hit = |other: &usize| *other != member && peer.is_none_or(|peer| peer == *other);
        let others = self.all().filter(is_hit);
        let outgoing = others.clone().map(|other| (member, other));
        let both_ways = outgoing.clone().flat_map(|(a, b)| [(a, b), (b, a)]);
        let own = &mut self.members[member];
        match kind {
            CutLink | Isolation => self.damage(both_ways, |link| link.drops_all = true),
            OneWayLink => self.damage(outgoing, |link| link.drops_to_listener = true),
            LargePacketLoss => self.damage(both_ways, |link| link.drops_large = true),
            Distance => self.damage(both_ways, |link| link.is_long = true),
            SlowSyncs | StalledSyncs | HungReads | FullDisk => own.disk = own.disk.or(Some(kind)),
            Freeze | Kill | Stop => own.process = own.process.or(Some(kind)),
            Alone => others.for_each(|other| self.members[other].process = Some(Kill)),
        }
    }

    fn damage(&mut self, links: impl Iterator<Item = (usize, usize)>, change: fn(&mut Link)) {
        for (from, to) in links {
            if !self.links[from][to].drops_all {
                change(&mut self.links[from][to]);
            }
        }
    }

    pub fn all(&self) -> std::ops::Range<usize> {
        0..self.members.len()
    }

    fn quorum(&self) -> usize {
        self.members.len() / 2 + 1
    }

    pub fn is_healthy(&self) -> bool {
        *self == Self::of(self.members.len(), &[])
    }

    /// Returns whether the member certainly runs. One with a full disk may exit.
    pub fn runs(&self, member: usize) -> bool {
        let Member { process, disk } = self.members[member];
        process.is_none() && disk != Some(FullDisk)
    }

    /// Returns whether the member runs and has a good disk.
    pub fn is_sound(&self, member: usize) -> bool {
        self.members[member] == Member::default()
    }

    fn reach_each_other(&self, a: usize, b: usize) -> bool {
        let drops = |link: Link| link.drops_all || link.drops_to_listener || link.drops_large;
        !drops(self.links[a][b]) && !drops(self.links[b][a])
    }

    /// Returns whether the member belongs to a quorum of sound members that all reach each other.
    pub fn is_in_quorum(&self, member: usize) -> bool {
        (0..1_u32 << self.members.len()).any(|bits| {
            let set = Vec::from_iter(self.all().filter(|one| bits & (1 << one) != 0));
            let fits =
                |a: &usize| self.is_sound(*a) && set.iter().all(|b| self.reach_each_other(*a, *b));
            set.len() == self.quorum() && set.contains(&member) && set.iter().all(fits)
        })
    }

    pub fn has_quorum(&self) -> bool {
        self.all().any(|member| self.is_in_quorum(member))
    }

    /// Returns whether only the member's syncs are late, and it reaches every possible leader.
    pub fn can_use_peers(&self, member: usize) -> bool {
        let mut leaders = self.all().filter(|other| self.is_in_quorum(*other));
        matches!(self.members[member].disk, Some(SlowSyncs | StalledSyncs))
            && self.has_quorum()
            && leaders.all(|leader| self.reach_each_other(member, leader))
    }

    /// Returns whether the member gets no packet from any peer.
    pub fn is_cut_off(&self, member: usize) -> bool {
        let mut others = self.all().filter(|other| *other != member);
        others.all(|other| {
            self.members[other].process.is_some() || self.links[other][member].drops_all
        })
    }

    /// Returns whether the member has closed its client port, but waits for its disk before it exits.
    pub fn hangs_in_shutdown(&self, member: usize) -> bool {
        let Member { process, disk } = self.members[member];
        process == Some(Stop) && matches!(disk, Some(StalledSyncs | HungReads))
    }

    /// Returns whether the member certainly cannot count towards a quorum.
    pub fn cannot_count(&self, member: usize) -> bool {
        let Member { process, disk } = self.members[member];
        process.is_some() || disk == Some(StalledSyncs) || self.is_cut_off(member)
    }
}
