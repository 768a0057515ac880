//! Alarms: what a server has raised about its keyspace, until an operator clears it.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::overlay::Scratch;
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmResponse, AlarmType};
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The name of the alarms' metadata record.
pub const META: &str = "alarms";
/// Alarms that may be raised at a time: far more than a few for each server.
const ALARMS_MAX: usize = 1024;

/// Reads the record of all raised alarms.
pub fn decode(record: Option<Bytes>) -> Result<Vec<AlarmMember>> {
    let mut record = record.unwrap_or_default();
    if !record.len().is_multiple_of(12) {
        return Err(Error::CorruptRecord {
            subspace: 'm',
            detail: "alarms of a wrong length",
        });
    }
    let mut alarms = Vec::with_capacity(record.len() / 12);
    while record.has_remaining() {
        let alarm = record.get_i32();
        let member_id = record.get_u64();
        alarms.push(AlarmMember { member_id, alarm });
    }
    Ok(alarms)
}

/// The record of all raised alarms.
pub fn encode(alarms: &[AlarmMember]) -> Bytes {
    let mut out = BytesMut::with_capacity(alarms.len() * 12);
    for alarm in alarms {
        out.put_i32(alarm.alarm);
        out.put_u64(alarm.member_id);
    }
    out.freeze()
}

/// The alarms a GET request asks for; NONE asks for all.
pub fn matching(alarms: Vec<AlarmMember>, request: &AlarmRequest) -> Vec<AlarmMember> {
    let wanted = |alarm: &AlarmMember| {
        request.alarm == AlarmType::None as i32 || alarm.alarm == request.alarm
    };
    alarms.into_iter().filter(wanted).collect()
}

/// Raises or clears an alarm; answers the alarm if there was something to do.
pub async fn change(scratch: &mut Scratch, request: &AlarmRequest) -> Result<AlarmResponse> {
    let mut alarms = decode(scratch.meta(META).await?)?;
    let named = AlarmMember {
        member_id: request.member_id,
        alarm: request.alarm,
    };
    let place = alarms.iter().position(|alarm| *alarm == named);
    let mut response = AlarmResponse::default();
    match (AlarmAction::try_from(request.action), place) {
        (Ok(AlarmAction::Get), _) => response.alarms = matching(alarms.clone(), request),
        (Ok(AlarmAction::Activate), place) if request.alarm != AlarmType::None as i32 => {
            if place.is_none() {
                if alarms.len() >= ALARMS_MAX {
                    return Err(Error::TooManyAlarms);
                }
                alarms.push(named);
                store(scratch, &alarms);
            }
            response.alarms.push(named);
        }
        (Ok(AlarmAction::Deactivate), Some(place)) => {
            alarms.remove(place);
            store(scratch, &alarms);
            response.alarms.push(named);
        }
        _ => {}
    }
    Ok(response)
}

fn store(scratch: &mut Scratch, alarms: &[AlarmMember]) {
    note(&mut scratch.state, alarms);
    scratch.set_meta(META, encode(alarms));
}

/// Notes in a state which kinds of alarms are raised.
pub fn note(state: &mut State, alarms: &[AlarmMember]) {
    let raised = |kind: AlarmType| alarms.iter().any(|alarm| alarm.alarm == kind as i32);
    state.no_space = raised(AlarmType::Nospace);
    state.corrupt = raised(AlarmType::Corrupt);
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::{Instance, Options};
    use crate::store::{Store, memory::Memory};

    /// Any member id is taken, so a client could make the record as long as it likes.
    #[tokio::test]
    async fn only_so_many_alarms_are_raised_at_a_time() {
        let store = Store::Memory(Memory::new());
        let opened = Instance::open(store, "test", Options::default()).await;
        let instance = opened.unwrap();
        let change = async |action: AlarmAction, member_id| {
            let request = AlarmRequest {
                action: action.into(),
                member_id,
                alarm: AlarmType::Nospace.into(),
            };
            instance.alarm(request).await.map(drop)
        };
        for member_id in (0..).take(ALARMS_MAX) {
            change(AlarmAction::Activate, member_id).await.unwrap();
        }
        let further = change(AlarmAction::Activate, u64::MAX).await;
        assert_eq!(further, Err(Error::TooManyAlarms));
        // This one is raised already.
        change(AlarmAction::Activate, 0).await.unwrap();
        change(AlarmAction::Deactivate, 0).await.unwrap();
        change(AlarmAction::Activate, u64::MAX).await.unwrap();
        instance.close().await;
    }
}
