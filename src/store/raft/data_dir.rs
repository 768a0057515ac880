//! The directory of a member: how it becomes one, and what must hold of it at a start.

use super::log::{Fit, Log, Point};
use super::members::{MEMBERS_KEY, Members};
use super::wal::{self, GroupLog, Wal};
use super::{FIRST, GROUP, Options};
use crate::store::StoreError;
use crate::store::local::{Engine, POINT_KEY};
use prost::Message as _;
use raft::eraftpb::HardState;

/// What a member has on its disk.
pub(super) struct Home {
    pub(super) log: GroupLog,
    pub(super) hard_state: HardState,
    pub(super) point: Point,
    pub(super) members: Members,
}

impl Home {
    /// Makes the directory that of a member: first the log and then the state, so that a state
    /// without a log is always one that has lost it.
    pub(super) fn found(engine: &Engine, wal: &Wal, options: &Options) -> Result<Self, StoreError> {
        let Options { id, founders, .. } = options;
        let is_alone = founders.len() == 1 && founders[0].id == *id;
        if !is_alone && !engine.is_empty() {
            let sentence =
                "this directory holds data: open it as a group of one, and add the others";
            return Err(StoreError::Fatal(sentence.into()));
        }
        // Whoever has a log is not asked who he is.
        if *id == 0 {
            return Err(unreadable("this directory was left half made: empty it"));
        }
        if let Some((log, votes)) = wal.group(GROUP)?
            && (log.last_index() > log.cut().0 || votes != HardState::default())
        {
            return Err(unreadable("the state that belongs to the log is gone"));
        }
        let mut point = Point::default();
        if !founders.is_empty() {
            (point.index, point.term) = (FIRST, FIRST);
            point.members.voters = founders.iter().map(|founder| founder.id).collect();
            point.members.voters.sort_unstable();
        }
        let members = Members::founded(options.cluster_id, founders);
        Self::begin(engine, wal, *id, point, members)
    }

    /// Makes the directory that of a member whose history begins here.
    pub(super) fn begin(
        engine: &Engine,
        wal: &Wal,
        id: u64,
        point: Point,
        members: Members,
    ) -> Result<Self, StoreError> {
        let (log, hard_state) = wal.begin(GROUP, id, &point)?;
        let record = wal::encode_point(&point).into();
        let changes = [
            (POINT_KEY.into(), Some(record)),
            (MEMBERS_KEY.into(), Some(members.encode())),
        ];
        let made = engine.commit(changes.into());
        made.map_err(|error| engine.fault("founding the group", &error))?;
        Ok(Self {
            log,
            hard_state,
            point,
            members,
        })
    }

    /// A member as it was left.
    pub(super) fn known(engine: &Engine, wal: &Wal, point: &[u8]) -> Result<Self, StoreError> {
        let damaged = || unreadable("the record of the applied entries is damaged");
        let point = wal::decode_point(point).ok_or_else(damaged)?;
        let record = engine.record(MEMBERS_KEY);
        let record = record.map_err(|error| engine.fault("reading its members", &error))?;
        let members = Members::decode(record.unwrap_or_default())
            .map_err(|_| unreadable("the record of the members is damaged"))?;
        let (log, hard_state) = wal.group(GROUP)?.ok_or_else(log_lost)?;
        engine.check_log(log.last_index().max(point.index))?;
        let fit = point.fit(&log);
        let (log, mut hard_state) = match fit.map_err(|error| unreadable(&error.to_string()))? {
            Fit::Whole => (log, hard_state),
            Fit::LogBehind => wal.begin(GROUP, log.owner, &point)?,
            Fit::Gap => return Err(log_lost()),
        };
        let reach = reach(engine)?.max(point.index);
        if reach > log.last_index() {
            return Err(log_lost());
        }
        // What was applied was committed, unless it was to make a group of one.
        if !log.is_half_forced(&point) {
            hard_state.commit = hard_state.commit.max(reach);
        }
        Ok(Self {
            log,
            hard_state,
            point,
            members,
        })
    }
}

/// The last entry that parts of a state may have: all of it has them before anybody reads it.
fn reach(engine: &Engine) -> Result<u64, StoreError> {
    let record = engine.reach();
    let record = record.map_err(|error| engine.fault("reading how far it goes", &error))?;
    let point = record.as_deref().and_then(wal::decode_point);
    Ok(point.map_or(0, |point| point.index))
}

pub(super) fn unreadable(words: &str) -> StoreError {
    StoreError::Unreadable(words.into())
}

fn log_lost() -> StoreError {
    unreadable(
        "the log does not reach back to the state, or is gone: remove the member, empty its data \
         directory and add it again",
    )
}
