//! Certificate revocation lists.

use super::der::{
    Der, ENUMERATED, GENERALIZED_TIME, INTEGER, SEQUENCE, UTC_TIME, constructed, require,
};
use super::extensions::{AUTHORITY_KEY_ID, check_authority_key_id};
use super::{Extension, Name, Signed};

const CRL_NUMBER: &[u8] = &[0x55, 29, 20];
const REASON_CODE: &[u8] = &[0x55, 29, 21];

/// Returns the serial numbers on a list of version 1 or 2, encoded like those of certificates.
pub(in crate::net::tls) fn revoked_serials(list: &[u8]) -> Option<Vec<Vec<u8>>> {
    let envelope = Signed::read(&mut Der(list))?;
    let mut fields = envelope.fields;
    require(matches!(
        fields.optional(INTEGER, Der::number)?,
        None | Some(1)
    ))?;
    require(fields.algorithm()? == envelope.algorithm)?;
    Name::read(&mut fields)?;

    // These are the time of this update and, optionally, that of the next.
    fields.time()?;
    if fields.is_at(UTC_TIME) || fields.is_at(GENERALIZED_TIME) {
        fields.time()?;
    }

    let entries = fields.optional(SEQUENCE, Der::read)?.unwrap_or_default();
    if let Some(mut field) = fields.optional(constructed(0), Der::read)? {
        for mut extension in Extension::read_list(&mut field)? {
            match extension.oid {
                AUTHORITY_KEY_ID => check_authority_key_id(&extension)?,
                CRL_NUMBER => require(extension.value.integer(INTEGER).is_some())?,
                _ => {}
            }
        }
    }
    entries.all(serial)
}

/// Reads an entry. Neither its date nor its reason matters, as in etcd.
fn serial(entries: &mut Der<'_>) -> Option<Vec<u8>> {
    let mut fields = entries.read(SEQUENCE)?;
    let serial = fields.integer(INTEGER)?;
    fields.time()?;
    if fields.is_at(SEQUENCE) {
        for mut extension in Extension::read_list(&mut fields)? {
            require(extension.oid != REASON_CODE || extension.value.number(ENUMERATED).is_some())?;
        }
    }
    Some(absolute(serial))
}

/// Returns the absolute value of an integer, because etcd ignores the sign of a listed serial.
fn absolute(integer: &[u8]) -> Vec<u8> {
    if integer[0] & 0x80 == 0 {
        return integer.to_vec();
    }

    // In two's complement, a number is negated by inverting its bits and adding one.
    let mut negated = vec![0];
    negated.extend(integer.iter().map(|byte| !byte));
    for byte in negated.iter_mut().rev() {
        *byte = byte.wrapping_add(1);
        if *byte != 0 {
            break;
        }
    }

    // DER allows a leading zero only before a byte whose highest bit is set.
    while let [0, 0..=0x7f, ..] = negated[..] {
        negated.remove(0);
    }
    negated
}
