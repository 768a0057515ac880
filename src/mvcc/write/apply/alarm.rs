//! Alarms, which a server raises for its keyspace and which stay active until an operator disarms
//! them.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::overlay::Overlay;
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmResponse, AlarmType};
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The metadata record that lists the active alarms.
pub const META: &str = "alarms";
/// Maximum number of active alarms, far more than the few that each server needs.
const ALARMS_MAX: usize = 1024;
/// The size of an alarm in the record: 4 bytes for its type and 8 for the member ID.
const ALARM_BYTES: usize = 12;

/// Decodes the list of active alarms.
pub fn decode(record: Option<Bytes>) -> Result<Vec<AlarmMember>> {
    let mut record = record.unwrap_or_default();
    if !record.len().is_multiple_of(ALARM_BYTES) {
        return Err(Error::CorruptRecord {
            subspace: 'm',
            detail: "the alarm record has an invalid length",
        });
    }

    let mut alarms = Vec::with_capacity(record.len() / ALARM_BYTES);
    while record.has_remaining() {
        let alarm = record.get_i32();
        let member_id = record.get_u64();
        alarms.push(AlarmMember { member_id, alarm });
    }
    Ok(alarms)
}

/// Encodes the list of active alarms.
pub fn encode(alarms: &[AlarmMember]) -> Bytes {
    let mut out = BytesMut::with_capacity(alarms.len() * ALARM_BYTES);
    for alarm in alarms {
        out.put_i32(alarm.alarm);
        out.put_u64(alarm.member_id);
    }
    out.freeze()
}

/// Returns the alarms that match a GET request. Type NONE matches all.
pub fn matching(alarms: Vec<AlarmMember>, request: &AlarmRequest) -> Vec<AlarmMember> {
    let wanted = |alarm: &AlarmMember| {
        request.alarm == AlarmType::None as i32 || alarm.alarm == request.alarm
    };
    alarms.into_iter().filter(wanted).collect()
}

/// Applies an alarm request. The response lists the alarms that were fetched, activated or
/// deactivated.
pub async fn change(overlay: &mut Overlay, request: &AlarmRequest) -> Result<AlarmResponse> {
    let mut alarms = decode(overlay.meta(META).await?)?;
    let requested = AlarmMember {
        member_id: request.member_id,
        alarm: request.alarm,
    };
    let index = alarms.iter().position(|alarm| *alarm == requested);

    let mut response = AlarmResponse::default();
    match (AlarmAction::try_from(request.action), index) {
        (Ok(AlarmAction::Get), _) => response.alarms = matching(alarms.clone(), request),
        (Ok(AlarmAction::Activate), index) if request.alarm != AlarmType::None as i32 => {
            if index.is_none() {
                if alarms.len() >= ALARMS_MAX {
                    return Err(Error::TooManyAlarms);
                }
                alarms.push(requested);
                store(overlay, &alarms);
            }
            response.alarms.push(requested);
        }
        (Ok(AlarmAction::Deactivate), Some(index)) => {
            alarms.remove(index);
            store(overlay, &alarms);
            response.alarms.push(requested);
        }
        // The remaining cases change nothing: deactivating an alarm that is not active, activating
        // the type NONE, and an unknown action.
        _ => {}
    }
    Ok(response)
}

fn store(overlay: &mut Overlay, alarms: &[AlarmMember]) {
    set_flags(&mut overlay.state, alarms);
    overlay.set_meta(META, encode(alarms));
}

/// Sets the alarm flags of `state` from the active alarms.
pub fn set_flags(state: &mut State, alarms: &[AlarmMember]) {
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

    /// Any member ID is accepted, so without a limit a client could grow the record indefinitely.
    #[tokio::test]
    async fn number_of_active_alarms_is_limited() {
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
        // This alarm is already active.
        change(AlarmAction::Activate, 0).await.unwrap();
        change(AlarmAction::Deactivate, 0).await.unwrap();
        change(AlarmAction::Activate, u64::MAX).await.unwrap();
        instance.close().await;
    }
}
