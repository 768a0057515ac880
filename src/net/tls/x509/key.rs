//! The public key of a certificate.

use super::der::{Der, INTEGER, SEQUENCE, require};
use aws_lc_rs::signature::{self, EcdsaVerificationAlgorithm, ParsedPublicKey};

const RSA: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 1, 1];
const DSA: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x38, 4, 1];
const ECDSA: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1];
const X25519: &[u8] = &[0x2b, 0x65, 0x6e];
const ED25519: &[u8] = &[0x2b, 0x65, 0x70];
const P256: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7];
const P384: &[u8] = &[0x2b, 0x81, 4, 0, 0x22];
const P521: &[u8] = &[0x2b, 0x81, 4, 0, 0x23];
const NULL: &[u8] = &[5, 0];
/// The first byte of a point that has both coordinates.
const UNCOMPRESSED: u8 = 4;

/// The supported sizes of RSA keys.
const RSA_BITS_MIN: usize = 2048;
const RSA_BITS_MAX: usize = 8192;

/// A public key.
#[derive(Debug)]
pub(in crate::net::tls) struct Key<'a> {
    /// The `SubjectPublicKeyInfo`.
    pub(in crate::net::tls) encoded: &'a [u8],
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    Rsa {
        bits: usize,
        exponent: i64,
    },
    EllipticCurve,
    /// A key that is not used for signatures.
    Other,
}

impl<'a> Key<'a> {
    pub(super) fn read(input: &mut Der<'a>) -> Option<Self> {
        let encoded = input.encoded(SEQUENCE)?;
        let mut fields = Der(encoded).read(SEQUENCE)?;
        let mut parameters = Der(fields.algorithm()?);
        // A key is a whole number of bytes, so its bit string has no unused bits.
        let (0, key) = fields.bits()? else {
            return None;
        };

        let kind = match parameters.oid()? {
            RSA => require(parameters.0 == NULL).and_then(|()| rsa(key))?,
            ECDSA => ecdsa(parameters.oid()?, key)?,
            ED25519 | X25519 if !parameters.is_empty() || key.len() != 32 => return None,
            ED25519 => Kind::EllipticCurve,
            DSA => return None,
            _ => Kind::Other,
        };
        Some(Self { encoded, kind })
    }

    /// Returns whether the key is so large that Go rejects any chain that merely includes it.
    pub(in crate::net::tls) fn is_oversized(&self) -> bool {
        matches!(self.kind, Kind::Rsa { bits, .. } if bits > RSA_BITS_MAX)
    }

    /// Returns why signatures of this key are not accepted, if they are not.
    pub(in crate::net::tls) fn problem(&self) -> Option<String> {
        match self.kind {
            Kind::Rsa { bits, .. } if !(RSA_BITS_MIN..=RSA_BITS_MAX).contains(&bits) => Some(
                format!("its RSA key has {bits} bits instead of {RSA_BITS_MIN} to {RSA_BITS_MAX}"),
            ),
            Kind::Rsa { exponent, .. } if i32::try_from(exponent).is_err() => {
                Some("the exponent of its RSA key has more than 31 bits".to_owned())
            }
            Kind::Rsa { .. } | Kind::EllipticCurve => None,
            Kind::Other => Some("its key is not P-256, P-384, P-521, Ed25519 or RSA".to_owned()),
        }
    }
}

/// Parses an RSA key, whose modulus and exponent must be positive.
fn rsa(key: &[u8]) -> Option<Kind> {
    let mut fields = Der(key).read(SEQUENCE)?;
    let modulus = fields.integer(INTEGER)?;
    let exponent = fields.number(INTEGER)?;
    require(modulus[0] & 0x80 == 0 && modulus != [0] && exponent > 0)?;
    // A leading zero byte only keeps the number positive, and does not count towards its size.
    let bits = 8 * modulus.strip_prefix(&[0]).unwrap_or(modulus).len();
    Some(Kind::Rsa { bits, exponent })
}

/// Checks that the point lies on a supported curve.
fn ecdsa(curve: &[u8], point: &[u8]) -> Option<Kind> {
    let algorithm: &EcdsaVerificationAlgorithm = match curve {
        P256 => &signature::ECDSA_P256_SHA256_ASN1,
        P384 => &signature::ECDSA_P384_SHA384_ASN1,
        P521 => &signature::ECDSA_P521_SHA512_ASN1,
        _ => return None,
    };
    require(point.first() == Some(&UNCOMPRESSED))?;
    ParsedPublicKey::new(algorithm, point).ok()?;
    Some(Kind::EllipticCurve)
}
