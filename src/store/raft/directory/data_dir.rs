//! Initializes a member's data directory and checks its consistency at startup.
//!
//! The directory holds the Raft *log*, and the *state* that results from applying it. The state
//! records its *point*: the index and term of its last applied entry, and the membership there. It
//! is not synced with each entry, so after a crash the log is replayed from that point.

use super::{marker, position};
use crate::store::StoreError;
use crate::store::local::{BlockCache, Engine, Local, POINT_KEY};
use crate::store::raft::protocol::history::{HISTORY_KEY, History};
use crate::store::raft::protocol::log::{Fit, Log, Point};
use crate::store::raft::protocol::members::{MEMBERS_KEY, Members};
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::wal::{self, GroupLog, Wal};
use crate::store::raft::{FIRST, GROUP, LOG, Options};
use prost::Message as _;
use raft::eraftpb::HardState;
use std::path::Path;

/// The Raft state stored in a member's data directory.
pub(in crate::store::raft) struct DataDir {
    pub(in crate::store::raft) log: GroupLog,
    pub(in crate::store::raft) hard_state: HardState,
    /// The position in the log up to which the state has been applied.
    pub(in crate::store::raft) point: Point,
    pub(in crate::store::raft) members: Members,
    /// `None` while the member has no state.
    pub(in crate::store::raft) history: Option<History>,
}

impl DataDir {
    /// Initializes the directory for a new member. The log is written before the state, so a state
    /// without a log always means that the log was lost.
    pub(in crate::store::raft) fn bootstrap(
        engine: &Engine,
        wal: &Wal,
        options: &Options,
    ) -> Result<Self, Failure> {
        let Options { id, founders, .. } = options;
        let is_alone = founders.len() == 1 && founders[0].id == *id;
        if !is_alone && !engine.is_empty() {
            let message = "the data directory is not empty: start it as a single-member cluster, then \
                 add the other members";
            return Err(StoreError::Fatal(message.into()).into());
        }
        // A directory that has a log is opened without a member ID, so it cannot be initialized
        // here.
        if *id == 0 {
            let message = "the data directory is only partly initialized: move it aside";
            return Err(unreadable(message).into());
        }
        if let Some((log, hard_state)) = wal.group(GROUP)?
            && (log.last_index() > log.cut().0 || hard_state != HardState::default())
        {
            let message = "the data directory has a Raft log, but its state is missing";
            return Err(unreadable(message).into());
        }

        let mut point = Point::default();
        if !founders.is_empty() {
            point.index = FIRST;
            point.term = FIRST;
            point.members.voters = founders.iter().map(|member| member.id).collect();
            point.members.voters.sort_unstable();
        }
        let members = Members::initial(options.cluster_id, founders);
        Self::initialize(engine, wal, *id, point, members)
    }

    /// Initializes the directory for a member whose log starts at `point`.
    pub(in crate::store::raft) fn initialize(
        engine: &Engine,
        wal: &Wal,
        id: u64,
        point: Point,
        members: Members,
    ) -> Result<Self, Failure> {
        let (log, hard_state) = wal.reset(GROUP, id, &point)?;
        assert_eq!(
            (log.owner, log.cut()),
            (id, (point.index, point.term)),
            "durability rule 6: the member's log must exist before its state is created"
        );

        let record = wal::encode_point(&point).into();
        let changes = [
            (POINT_KEY.into(), Some(record)),
            (MEMBERS_KEY.into(), Some(members.encode())),
        ];
        let committed = engine.commit(changes.into());
        committed
            .map_err(|error| engine.store_error("bootstrapping the cluster", &error))
            .map_err(Failure::of_state)?;

        Ok(Self {
            history: load_history(engine, members.cluster_id, &point)?,
            log,
            hard_state,
            point,
            members,
        })
    }

    /// Loads the Raft state of an existing member.
    pub(in crate::store::raft) fn load(
        engine: &Engine,
        wal: &Wal,
        point_record: &[u8],
    ) -> Result<Self, Failure> {
        let corrupt = || unreadable("the applied index record is corrupt");
        let point = wal::decode_point(point_record).ok_or_else(corrupt)?;

        let record = engine.record(MEMBERS_KEY);
        let record = record
            .map_err(|error| engine.store_error("reading the membership", &error))
            .map_err(Failure::of_state)?;
        let members = Members::decode(record.unwrap_or_default())
            .map_err(|_| unreadable("the membership record is corrupt"))?;

        let (log, hard_state) = wal.group(GROUP)?.ok_or_else(log_lost)?;
        engine.check_log(log.last_index().max(point.index))?;
        let fit = point.fit(&log);
        let (log, mut hard_state) = match fit.map_err(|error| unreadable(&error.to_string()))? {
            Fit::Whole => (log, hard_state),
            Fit::LogBehind => wal.reset(GROUP, log.owner, &point)?,
            Fit::Gap => return Err(log_lost().into()),
        };

        let max_applied = max_applied_index(engine).map_err(Failure::of_state)?;
        let max_applied = max_applied.max(point.index);
        if max_applied > log.last_index() {
            return Err(log_lost().into());
        }

        // The stored commit index may lag, but an entry that was applied must have been committed.
        // The exception is an interrupted force-new-cluster, which applies uncommitted entries too.
        if !log.is_half_forced(&point) {
            hard_state.commit = hard_state.commit.max(max_applied);
        }

        Ok(Self {
            history: load_history(engine, members.cluster_id, &point)?,
            log,
            hard_state,
            point,
            members,
        })
    }
}

/// Opens a member whose state has failed to open with `cause`, with a placeholder for that state.
/// Fails with `cause`, and moves nothing, unless the member can expect a snapshot from another one.
pub(in crate::store::raft) fn open_placeholder(
    path: &Path,
    blocks: BlockCache,
    cause: StoreError,
) -> Result<(Local, DataDir), StoreError> {
    let Some((point, members)) = position::load(path) else {
        return Err(cause);
    };

    let mut loaded = None;
    let local = Local::open_placeholder(path, blocks, || {
        marker::check(path)?;
        let (log, hard_state) = Wal::open(&path.join(LOG))?
            .group(GROUP)?
            .ok_or_else(log_lost)?;

        let has_other_voter = point.members.voters.iter().any(|id| *id != log.owner);
        let log_continues_state =
            matches!(point.fit(&log), Ok(Fit::Whole)) && !log.is_forced_since(&point);
        if !has_other_voter || !log_continues_state {
            return Err(cause.clone());
        }

        let records = [
            (POINT_KEY.into(), Some(wal::encode_point(&point).into())),
            (MEMBERS_KEY.into(), Some(members.encode())),
        ];
        let last_index = log.last_index();
        loaded = Some(DataDir {
            log,
            hard_state,
            point,
            members,
            history: None,
        });
        Ok((last_index, records.into()))
    })?;

    tracing::error!("{cause}");
    tracing::warn!(
        "starting without the corrupt state, which stays in data.corrupt until it is repaired"
    );
    Ok((local, loaded.ok_or(cause)?))
}

/// Reads the history of a state that has applied the log up to `point`.
pub(in crate::store::raft) fn load_history(
    engine: &Engine,
    cluster_id: u64,
    point: &Point,
) -> Result<Option<History>, Failure> {
    if point.index == 0 {
        return Ok(None);
    }

    let read_error =
        |error| Failure::of_state(engine.store_error("reading the generation", &error));
    let record = engine.record(HISTORY_KEY).map_err(read_error)?;
    let malformed = || unreadable("the generation's record is corrupt or needs a newer kvtool");
    let history = History::load(record, cluster_id, point).ok_or_else(malformed)?;
    Ok(Some(history))
}

/// Returns the highest index that any part of the state may have applied.
///
/// The state's two trees are flushed one after the other. A crash in between can leave one at entry
/// 200 and the other, which has the point, at 100. The member must then replay the log up to 200
/// before it serves reads.
fn max_applied_index(engine: &Engine) -> Result<u64, StoreError> {
    let record = engine.watermark();
    let record =
        record.map_err(|error| engine.store_error("reading the highest applied index", &error))?;
    let point = record.as_deref().and_then(wal::decode_point);
    Ok(point.map_or(0, |point| point.index))
}

pub(in crate::store::raft) fn unreadable(message: &str) -> StoreError {
    StoreError::Unreadable(message.into())
}

fn log_lost() -> StoreError {
    unreadable(
        "the Raft log is missing or starts after the applied index: remove the member, move its \
         data directory aside and add it again",
    )
}
