//! Parses certificates and revocation lists, and rejects every one that Go cannot parse.
//!
//! A more lenient parser would admit clients that etcd rejects, and could read a name or a
//! constraint differently from the CA that signed it. See ADR 44.

mod constraints;
mod crl;
mod der;
mod extensions;
mod key;
mod names;

pub(super) use crl::revoked_serials;
pub(super) use extensions::{ANY_POLICY, Extensions, Role};
pub(super) use key::Key;

use der::{Der, INTEGER, SEQUENCE, SET, constructed, primitive, require};

/// The OID of the common name in a subject.
const COMMON_NAME: &[u8] = &[0x55, 4, 3];

/// The reason why a certificate cannot be parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Malformed {
    #[error("its {0} is malformed or not supported")]
    Part(&'static str),
    #[error("its serial number is negative")]
    NegativeSerial,
    #[error("it has the same extension twice")]
    RepeatedExtension,
}

/// A parsed certificate.
#[derive(Debug)]
pub(super) struct Certificate<'a> {
    /// The whole certificate.
    pub(super) encoded: &'a [u8],
    /// The part that the issuer has signed.
    pub(super) signed: &'a [u8],
    pub(super) signature_algorithm: &'a [u8],
    pub(super) signature: &'a [u8],
    pub(super) is_version_3: bool,
    /// The serial number, in big-endian two's complement. It is never negative.
    pub(super) serial: &'a [u8],
    pub(super) issuer: Name<'a>,
    /// The first and the last second of the validity period, since 1970.
    pub(super) not_before: i64,
    pub(super) not_after: i64,
    pub(super) subject: Name<'a>,
    pub(super) key: Key<'a>,
    pub(super) extensions: Extensions<'a>,
}

impl<'a> Certificate<'a> {
    /// Parses a certificate of any version.
    pub(super) fn parse(encoded: &'a [u8]) -> Result<Self, Malformed> {
        let mut input = Der(encoded);
        let envelope = match Signed::read(&mut input) {
            Some(envelope) if input.is_empty() => envelope,
            _ => return Err(Malformed::Part("encoding")),
        };

        let mut fields = envelope.fields;
        let version = version(&mut fields).ok_or(Malformed::Part("version"))?;
        let serial = fields
            .integer(INTEGER)
            .ok_or(Malformed::Part("serial number"))?;
        if serial[0] & 0x80 != 0 {
            return Err(Malformed::NegativeSerial);
        }
        // The algorithm is given twice, inside and outside of the signed part.
        if fields.algorithm() != Some(envelope.algorithm) {
            return Err(Malformed::Part("signature algorithm"));
        }

        let issuer = Name::read(&mut fields).ok_or(Malformed::Part("issuer"))?;
        let validity = fields.read(SEQUENCE);
        let validity = validity.and_then(|mut times| Some((times.time()?, times.time()?)));
        let (not_before, not_after) = validity.ok_or(Malformed::Part("validity period"))?;
        let subject = Name::read(&mut fields).ok_or(Malformed::Part("subject"))?;
        let key = Key::read(&mut fields).ok_or(Malformed::Part("public key"))?;
        let list =
            extension_list(&mut fields, version).ok_or(Malformed::Part("list of extensions"))?;

        Ok(Self {
            encoded,
            signed: envelope.signed,
            signature_algorithm: envelope.algorithm,
            signature: envelope.signature,
            is_version_3: version == 3,
            serial,
            issuer,
            not_before,
            not_after,
            subject,
            key,
            extensions: Extensions::parse(&list)?,
        })
    }
}

/// Reads the version. It is stored as one less than its number, and is left out for version 1.
fn version(fields: &mut Der<'_>) -> Option<i64> {
    match fields.optional(constructed(0), Der::read)? {
        None => Some(1),
        Some(mut field) => {
            let stored = field.number(INTEGER)?;
            require(field.is_empty() && (0..=2).contains(&stored))?;
            Some(stored + 1)
        }
    }
}

/// Reads the fields after the public key. As in Go, a field that the version lacks is ignored.
fn extension_list<'a>(fields: &mut Der<'a>, version: i64) -> Option<Vec<Extension<'a>>> {
    if version >= 2 {
        // These are the unique IDs of the issuer and of the subject.
        fields.optional(primitive(1), Der::read)?;
        fields.optional(primitive(2), Der::read)?;
    }
    if version == 3 && fields.is_at(constructed(3)) {
        return Extension::read_list(&mut fields.read(constructed(3))?);
    }
    Some(Vec::new())
}

/// The outer structure of a certificate or a revocation list.
struct Signed<'a> {
    signed: &'a [u8],
    /// The content of `signed`.
    fields: Der<'a>,
    algorithm: &'a [u8],
    signature: &'a [u8],
}

impl<'a> Signed<'a> {
    fn read(input: &mut Der<'a>) -> Option<Self> {
        let mut parts = input.read(SEQUENCE)?;
        let signed = parts.encoded(SEQUENCE)?;
        let algorithm = parts.algorithm()?;
        // A signature is a whole number of bytes, so its bit string has no unused bits.
        let (0, signature) = parts.bits()? else {
            return None;
        };
        Some(Self {
            signed,
            fields: Der(signed).read(SEQUENCE)?,
            algorithm,
            signature,
        })
    }
}

/// An extension whose value has not been parsed.
struct Extension<'a> {
    oid: &'a [u8],
    is_critical: bool,
    value: Der<'a>,
}

impl<'a> Extension<'a> {
    fn read_list(input: &mut Der<'a>) -> Option<Vec<Self>> {
        input.read(SEQUENCE)?.all(|list| {
            let mut fields = list.read(SEQUENCE)?;
            Some(Self {
                oid: fields.oid()?,
                is_critical: fields.flag()?,
                value: fields.read(der::OCTET_STRING)?,
            })
        })
    }
}

/// The name of an issuer or a subject. Names are equal if their encodings are.
#[derive(Debug)]
pub(super) struct Name<'a> {
    pub(super) encoded: &'a [u8],
    /// The OID and the text of each attribute.
    attributes: Vec<(&'a [u8], String)>,
}

impl<'a> Name<'a> {
    fn read(input: &mut Der<'a>) -> Option<Self> {
        let encoded = input.encoded(SEQUENCE)?;
        let attribute = |set: &mut Der<'a>| {
            let mut fields = set.read(SEQUENCE)?;
            let oid = fields.oid()?;
            let (tag, value) = fields.any()?;
            Some((oid, text(tag, value)?))
        };

        let sets = Der(encoded).read(SEQUENCE)?;
        let sets = sets.all(|sets| sets.read(SET)?.all(attribute))?;
        Some(Self {
            encoded,
            attributes: sets.concat(),
        })
    }

    pub(super) fn common_names(&self) -> impl Iterator<Item = &str> {
        let common = self
            .attributes
            .iter()
            .filter(|(oid, _)| *oid == COMMON_NAME);
        common.map(|(_, text)| text.as_str())
    }

    /// Returns the common name for a message, or else the other attributes.
    pub(super) fn label(&self) -> String {
        match self.common_names().last() {
            Some(name) => format!("CN={name}"),
            None => Vec::from_iter(self.attributes.iter().map(|(_, text)| &**text)).join(", "),
        }
    }
}

/// Decodes a string of one of the types that names may use.
fn text(tag: u8, value: &[u8]) -> Option<String> {
    const UTF8: u8 = 0x0c;
    const NUMERIC: u8 = 0x12;
    const PRINTABLE: u8 = 0x13;
    const TELETEX: u8 = 0x14;
    const IA5: u8 = 0x16;
    const BMP: u8 = 0x1e;

    let latin_1 = |is_valid: fn(&u8) -> bool| {
        require(value.iter().all(is_valid))?;
        Some(value.iter().copied().map(char::from).collect())
    };
    match tag {
        UTF8 => String::from_utf8(value.to_vec()).ok(),
        NUMERIC => latin_1(|byte| byte.is_ascii_digit() || *byte == b' '),
        // Go also allows `*` and `&`, because CAs use them.
        PRINTABLE => {
            latin_1(|byte| byte.is_ascii_alphanumeric() || b" '()+,-./:=?*&".contains(byte))
        }
        TELETEX => latin_1(|_| true),
        IA5 => latin_1(u8::is_ascii),
        BMP => {
            // The text is in units of two bytes, and may end with a zero unit, which is dropped.
            let (units, []) = value.strip_suffix(&[0, 0]).unwrap_or(value).as_chunks() else {
                return None;
            };
            let character = |unit: &[u8; 2]| match u16::from_be_bytes(*unit) {
                // Unicode reserves these code points as noncharacters.
                0xfdd0..=0xfdef | 0xfffe.. => None,
                unit => char::from_u32(unit.into()),
            };
            units.iter().map(character).collect()
        }
        _ => None,
    }
}
