//! Writes certificates field by field, so that each field can also be wrong.

use aws_lc_rs::encoding::AsDer;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{self, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RsaEncoding, RsaKeyPair};
use std::sync::OnceLock;

pub type Bytes = Vec<u8>;

pub const NULL: [u8; 2] = [5, 0];
pub const TRUE: [u8; 3] = [1, 1, 0xff];

pub fn element(tag: u8, content: impl AsRef<[u8]>) -> Bytes {
    let content = content.as_ref();
    let [high, low] = u16::try_from(content.len()).unwrap().to_be_bytes();
    let head: &[u8] = match (high, low) {
        (0, 0..=0x7f) => &[tag, low],
        (0, _) => &[tag, 0x81, low],
        _ => &[tag, 0x82, high, low],
    };
    [head, content].concat()
}

pub fn sequence(items: impl IntoIterator<Item = Bytes>) -> Bytes {
    element(0x30, Vec::from_iter(items).concat())
}

pub fn oid(text: &str) -> Bytes {
    let mut parts = Vec::from_iter(text.split('.').map(|it| it.parse::<u128>().unwrap()));
    parts[1] += 40 * parts[0];
    let digits = |part: &u128| {
        let count = (128 - part.leading_zeros()).div_ceil(7).max(1);
        let digit = |at: u32| (part >> (7 * at)) as u8 & 0x7f | if at > 0 { 0x80 } else { 0 };
        Vec::from_iter((0..count).rev().map(digit))
    };
    element(6, Vec::from_iter(parts[1..].iter().flat_map(digits)))
}

pub fn bits(bytes: &[u8]) -> Bytes {
    element(3, [&[0], bytes].concat())
}

/// Returns a name with one attribute.
pub fn name(attribute: &str, value: Bytes) -> Bytes {
    sequence([element(0x31, sequence([oid(attribute), value]))])
}

pub fn extension(id: &str, is_critical: bool, value: Bytes) -> Bytes {
    let critical = if is_critical { &TRUE[..] } else { &[] };
    sequence([oid(id), critical.to_vec(), element(4, value)])
}

/// The kinds of keys, each with one signature algorithm.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    P256,
    P384,
    P521,
    Ed25519,
    RsaSha256,
    RsaSha512,
    RsaPss,
}

/// A private key.
#[derive(Clone)]
pub struct Key {
    pub kind: Kind,
    pub pkcs8: Bytes,
}

impl Key {
    /// Generates a key. RSA keys are slow to make, so there is only one for each `position`.
    pub fn new(kind: Kind, position: usize) -> Self {
        static RSA: [OnceLock<Bytes>; 4] = [const { OnceLock::new() }; 4];
        let pkcs8 = match (kind, curve(kind)) {
            (_, Some((curve, _))) => {
                let key = EcdsaKeyPair::generate(curve).unwrap();
                key.to_pkcs8v1().unwrap().as_ref().to_vec()
            }
            (Kind::Ed25519, _) => {
                let key = Ed25519KeyPair::generate().unwrap();
                key.to_pkcs8v1().unwrap().as_ref().to_vec()
            }
            _ => (RSA[position].get_or_init(|| {
                let key = RsaKeyPair::generate(KeySize::Rsa2048).unwrap();
                key.as_der().unwrap().as_ref().to_vec()
            }))
            .clone(),
        };
        Self { kind, pkcs8 }
    }

    /// Returns the fields of the key's algorithm identifier, and the public key.
    pub fn public(&self) -> (Vec<Bytes>, Bytes) {
        match (self.kind, curve(self.kind)) {
            (_, Some((curve, name))) => {
                let key = EcdsaKeyPair::from_pkcs8(curve, &self.pkcs8).unwrap();
                let algorithm = vec![oid("1.2.840.10045.2.1"), oid(name)];
                (algorithm, key.public_key().as_ref().to_vec())
            }
            (Kind::Ed25519, _) => {
                let key = Ed25519KeyPair::from_pkcs8(&self.pkcs8).unwrap();
                (vec![oid("1.3.101.112")], key.public_key().as_ref().to_vec())
            }
            _ => {
                let key = RsaKeyPair::from_pkcs8(&self.pkcs8).unwrap();
                let algorithm = vec![oid("1.2.840.113549.1.1.1"), NULL.to_vec()];
                (algorithm, key.public_key().as_ref().to_vec())
            }
        }
    }

    /// Returns the identifier of the signature algorithm.
    pub fn algorithm(&self) -> Bytes {
        let sha256 = || sequence([oid("2.16.840.1.101.3.4.2.1"), NULL.to_vec()]);
        sequence(match self.kind {
            Kind::P256 => vec![oid("1.2.840.10045.4.3.2")],
            Kind::P384 => vec![oid("1.2.840.10045.4.3.3")],
            Kind::P521 => vec![oid("1.2.840.10045.4.3.4")],
            Kind::Ed25519 => vec![oid("1.3.101.112")],
            Kind::RsaSha256 => vec![oid("1.2.840.113549.1.1.11"), NULL.to_vec()],
            Kind::RsaSha512 => vec![oid("1.2.840.113549.1.1.13")],
            Kind::RsaPss => vec![
                oid("1.2.840.113549.1.1.10"),
                sequence([
                    element(0xa0, sha256()),
                    element(0xa1, sequence([oid("1.2.840.113549.1.1.8"), sha256()])),
                    element(0xa2, element(2, [32])),
                ]),
            ],
        })
    }

    pub fn sign(&self, message: &[u8]) -> Bytes {
        let random = SystemRandom::new();
        let padding: &dyn RsaEncoding = match (self.kind, curve(self.kind)) {
            (_, Some((curve, _))) => {
                let key = EcdsaKeyPair::from_pkcs8(curve, &self.pkcs8).unwrap();
                return key.sign(&random, message).unwrap().as_ref().to_vec();
            }
            (Kind::Ed25519, _) => {
                let key = Ed25519KeyPair::from_pkcs8(&self.pkcs8).unwrap();
                return key.sign(message).as_ref().to_vec();
            }
            (Kind::RsaSha512, _) => &signature::RSA_PKCS1_SHA512,
            (Kind::RsaPss, _) => &signature::RSA_PSS_SHA256,
            _ => &signature::RSA_PKCS1_SHA256,
        };
        let key = RsaKeyPair::from_pkcs8(&self.pkcs8).unwrap();
        let mut signature = vec![0; key.public_modulus_len()];
        key.sign(padding, &random, message, &mut signature).unwrap();
        signature
    }
}

fn curve(kind: Kind) -> Option<(&'static signature::EcdsaSigningAlgorithm, &'static str)> {
    match kind {
        Kind::P256 => Some((
            &signature::ECDSA_P256_SHA256_ASN1_SIGNING,
            "1.2.840.10045.3.1.7",
        )),
        Kind::P384 => Some((&signature::ECDSA_P384_SHA384_ASN1_SIGNING, "1.3.132.0.34")),
        Kind::P521 => Some((&signature::ECDSA_P521_SHA512_ASN1_SIGNING, "1.3.132.0.35")),
        _ => None,
    }
}

/// The fields of a certificate, encoded.
#[derive(Clone)]
pub struct Fields {
    pub version: Bytes,
    pub serial: Bytes,
    /// The signature algorithm inside and outside the signed part, if it is not the issuer's.
    pub algorithms: [Option<Bytes>; 2],
    /// The issuer, if it is not the subject of the next certificate.
    pub issuer: Option<Bytes>,
    pub validity: [Bytes; 2],
    pub subject: Bytes,
    pub key: Key,
    pub public: (Vec<Bytes>, Bytes),
    pub unique_ids: Bytes,
    /// The OID of each extension and the extension.
    pub extensions: Vec<(&'static str, Bytes)>,
    /// A position in the signed part, and the bits to flip there before signing.
    pub flipped: Option<(usize, u8)>,
    /// Another key to sign with than the issuer's.
    pub signer: Option<Key>,
    /// Bytes after the certificate.
    pub trailer: Bytes,
}

impl Fields {
    pub fn remove(&mut self, id: &str) {
        self.extensions.retain(|(other, _)| *other != id);
    }

    pub fn set(&mut self, id: &'static str, is_critical: bool, value: Bytes) {
        self.remove(id);
        (self.extensions).push((id, extension(id, is_critical, value)));
    }

    pub fn set_key(&mut self, key: Key) {
        (self.public, self.key) = (key.public(), key);
    }

    pub fn signed_by(&self, issuer: &Self) -> Bytes {
        let signer = self.signer.as_ref().unwrap_or(&issuer.key);
        let [inner, outer] = (self.algorithms.clone()).map(|it| it.unwrap_or(signer.algorithm()));
        let extensions = self.extensions.iter().map(|(_, it)| it.clone());
        let mut signed = sequence([
            self.version.clone(),
            element(2, &self.serial),
            inner,
            self.issuer.clone().unwrap_or(issuer.subject.clone()),
            sequence(self.validity.clone()),
            self.subject.clone(),
            sequence([sequence(self.public.0.clone()), bits(&self.public.1)]),
            self.unique_ids.clone(),
            match self.extensions.is_empty() {
                true => Vec::new(),
                false => element(0xa3, sequence(extensions)),
            },
        ]);
        if let Some((position, mask)) = self.flipped {
            let position = position % signed.len();
            signed[position] ^= mask;
        }
        let signature = bits(&signer.sign(&signed));
        [sequence([signed, outer, signature]), self.trailer.clone()].concat()
    }
}
