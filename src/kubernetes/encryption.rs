//! Reads kube-apiserver's encryption configuration, and decrypts and encrypts with its local keys.
//!
//! The configuration lists *providers* for each resource. kube-apiserver writes with the first one,
//! and tries them in order when it reads. An encrypted value begins with a prefix that names its
//! provider and key, such as `k8s:enc:aescbc:v1:key1:`. A *local* key is in the file itself. The
//! keys of a KMS are not, so its values can be recognized but not decrypted.

use super::ciphertext::Ciphertext;
use super::{Decoded, ENCRYPTED, is_encrypted, protobuf};
use crate::files::yaml::{self, Document, Node};
use aws_lc_rs::aead::{self, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::cipher::{
    self, DecryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey, UnboundCipherKey,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crypto_secretbox::XSalsa20Poly1305;
use crypto_secretbox::aead::{Aead, KeyInit};
use std::fmt;
use std::path::Path;

/// The number of the field in which a value of KMS v2 names the key of the KMS.
const KMS_KEY_ID: u64 = 2;

/// The reason why an encryption configuration is unusable. The message contains no key.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0}")]
    File(yaml::Error),
    #[error("{0}the file is not valid YAML or JSON")]
    Syntax(Line),
    #[error(
        "the file has no aescbc, aesgcm or secretbox key: name the file that kube-apiserver gets \
         as --encryption-provider-config; values of a KMS provider cannot be decrypted"
    )]
    NoKeys,
    #[error("{line}the secret of the {provider} key {name:?} is not the base64 of {lengths} bytes")]
    Secret {
        line: Line,
        provider: &'static str,
        name: String,
        lengths: &'static str,
    },
}

/// The line of an error, if it is known. It is displayed as the start of the message.
#[derive(Debug)]
pub(crate) struct Line(Option<usize>);

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(number) => write!(f, "line {number}: "),
            None => Ok(()),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Cipher {
    AesCbc,
    AesGcm,
    Secretbox,
}

const CIPHERS: [(&str, Cipher); 3] = [
    ("aescbc", Cipher::AesCbc),
    ("aesgcm", Cipher::AesGcm),
    ("secretbox", Cipher::Secretbox),
];

/// An encryption key from the configuration. In this file, a parameter named `key` is not such a
/// key, but the key in etcd under which a value is stored.
#[derive(Clone)]
pub(crate) struct Key {
    /// What precedes the ciphertext in a stored value.
    prefix: Vec<u8>,
    cipher: Cipher,
    secret: Vec<u8>,
}

/// One way to store a value. Each key of a provider in the file counts separately.
#[derive(Clone)]
pub(crate) enum Provider {
    Identity,
    /// A KMS plugin, with the prefix of its values.
    Kms(Vec<u8>),
    Local(Key),
}

/// An entry of the list `resources`.
#[derive(Clone)]
struct Rule {
    /// The resources, each as `PLURAL` or `PLURAL.GROUP`, in which either part may be `*`.
    resources: Vec<String>,
    providers: Vec<Provider>,
}

/// The providers of an `EncryptionConfiguration`.
#[derive(Clone)]
pub(crate) struct Keys(Vec<Rule>);

impl Keys {
    pub(crate) fn read(path: &Path) -> Result<Self, Error> {
        let document = Document::read(path).map_err(|error| match error {
            // These messages may quote the file.
            yaml::Error::Syntax { line, .. } => Error::Syntax(Line(line)),
            yaml::Error::Content(error) => {
                Error::Syntax(Line(error.location().map(|location| location.line())))
            }
            error => Error::File(error),
        })?;
        let rules = items(&document.root, "resources").map(|node| Rule::new(node, &document));
        rules.collect::<Result<_, _>>().map(Self)
    }

    /// Returns the providers of all resources.
    pub(crate) fn all(&self) -> Vec<Provider> {
        self.0
            .iter()
            .flat_map(|rule| rule.providers.clone())
            .collect()
    }

    /// Returns the providers of a resource. kube-apiserver writes with the first one.
    pub(crate) fn providers(&self, plural: &str, group: &str) -> Vec<Provider> {
        // The most specific pattern that any rule has decides.
        for pattern in [(plural, group), ("*", group), ("*", "*")] {
            let matches = |name: &String| name.split_once('.').unwrap_or((name, "")) == pattern;
            let rules = self
                .0
                .iter()
                .filter(|rule| rule.resources.iter().any(matches));
            let providers = Vec::from_iter(rules.flat_map(|rule| rule.providers.clone()));
            if !providers.is_empty() {
                return providers;
            }
        }
        vec![Provider::Identity]
    }

    /// Returns the plaintext of the value that is stored under `key`, if one of the keys fits.
    pub(crate) fn decrypt(&self, key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
        let providers = self.0.iter().flat_map(|rule| &rule.providers);
        let mut results = providers.filter_map(|provider| provider.decrypt(key, value));
        results.find(|plain| is_object(plain))
    }
}

/// Returns whether a decrypted value looks like a Kubernetes object.
///
/// Several keys may have the same name, so the prefix of a value does not prove that a key fits.
/// CBC has no authentication, and a wrong key sometimes yields valid padding. Without this check,
/// the resulting random bytes would pass for the plaintext.
fn is_object(plain: &[u8]) -> bool {
    matches!(
        super::decode(plain),
        Some(Decoded::Object { .. } | Decoded::Envelope(_))
    )
}

/// Returns the position of the provider with which kube-apiserver would read a value. Like
/// kube-apiserver, this stops at the first provider that reports no error.
pub(crate) fn reader(providers: &[Provider], key: &[u8], value: &[u8]) -> Option<usize> {
    for (position, provider) in providers.iter().enumerate() {
        if matches!(provider, Provider::Kms(prefix) if value.starts_with(prefix)) {
            return Some(position);
        }
        if let Some(plain) = provider.decrypt(key, value) {
            // If a wrong CBC key happens to report no error, kube-apiserver gets random bytes and
            // never tries the right key further down the list. No provider reads the value then.
            let is_readable = !is_encrypted(value) || is_object(&plain);
            return is_readable.then_some(position);
        }
    }
    None
}

/// Names the provider and the key of a stored value, without revealing any of its contents.
pub(crate) fn label(value: &[u8]) -> String {
    let Some(rest) = value.strip_prefix(ENCRYPTED) else {
        return "identity (no encryption)".to_owned();
    };
    let Some(parts) = Ciphertext::split(rest) else {
        return "a malformed encryption header".to_owned();
    };

    let name = [parts.provider, parts.version, parts.key_name].join(&b':');
    if name.starts_with(b"kms:v2:")
        && let Some(id) = protobuf::text_field(parts.data, KMS_KEY_ID)
    {
        return format!("{} (key ID {id:?})", name.escape_ascii());
    }
    name.escape_ascii().to_string()
}

/// Returns whether the encryption of a value authenticates the key under which it is stored.
pub(crate) fn is_bound_to_key(value: &[u8]) -> bool {
    let rest = value.strip_prefix(ENCRYPTED).unwrap_or_default();
    rest.starts_with(b"aesgcm:") || rest.starts_with(b"kms:")
}

impl Rule {
    fn new(node: &Node, document: &Document) -> Result<Self, Error> {
        let mut providers = Vec::new();
        for entry in items(node, "providers") {
            if let Some(Node::Map(_)) = field(entry, "identity") {
                providers.push(Provider::Identity);
            }
            if let Some(kms @ Node::Map(_)) = field(entry, "kms") {
                let version = field(kms, "apiVersion").and_then(text).unwrap_or("v1");
                let name = field(kms, "name").and_then(text).unwrap_or_default();
                let prefix = format!("kms:{version}:{name}:");
                providers.push(Provider::Kms([ENCRYPTED, prefix.as_bytes()].concat()));
            }
            for (name, cipher) in CIPHERS {
                let keys = field(entry, name).map(|provider| items(provider, "keys"));
                for key in keys.unwrap_or_default() {
                    providers.push(Provider::Local(Key::new(name, cipher, key, document)?));
                }
            }
        }

        let resources = items(node, "resources").filter_map(text);
        Ok(Self {
            resources: resources.map(str::to_owned).collect(),
            providers,
        })
    }
}

impl Provider {
    /// Returns `None` if the value needs another provider or a KMS.
    pub(crate) fn decrypt(&self, key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
        match self {
            Self::Identity if is_encrypted(value) => None,
            Self::Identity => Some(value.to_vec()),
            Self::Kms(_) => None,
            Self::Local(local) => local.decrypt(key, value.strip_prefix(&local.prefix[..])?),
        }
    }

    /// Returns the value to store under `key`, or `None` if that takes a KMS.
    pub(crate) fn encrypt(&self, key: &[u8], plain: &[u8]) -> Option<Vec<u8>> {
        match self {
            Self::Identity => Some(plain.to_vec()),
            Self::Kms(_) => None,
            Self::Local(local) => local.encrypt(key, plain.to_vec()),
        }
    }
}

impl Key {
    fn new(
        provider_name: &'static str,
        cipher: Cipher,
        node: &Node,
        document: &Document,
    ) -> Result<Self, Error> {
        let text = |name| field(node, name).and_then(text).unwrap_or_default();
        let name = text("name");
        let (lengths, expected): (&[usize], _) = match cipher {
            Cipher::Secretbox => (&[32], "32"),
            _ => (&[16, 24, 32], "16, 24 or 32"),
        };
        let secret = match STANDARD.decode(text("secret")) {
            Ok(secret) if lengths.contains(&secret.len()) => secret,
            _ => {
                return Err(Error::Secret {
                    line: Line(document.line_of(field(node, "secret").unwrap_or(node))),
                    provider: provider_name,
                    name: name.to_owned(),
                    lengths: expected,
                });
            }
        };

        Ok(Self {
            prefix: [ENCRYPTED, format!("{provider_name}:v1:{name}:").as_bytes()].concat(),
            cipher,
            secret,
        })
    }

    /// Returns the AES algorithms for CBC and for GCM that fit the length of the secret.
    fn algorithms(&self) -> (&'static cipher::Algorithm, &'static aead::Algorithm) {
        match self.secret.len() {
            16 => (&cipher::AES_128, &aead::AES_128_GCM),
            24 => (&cipher::AES_192, &aead::AES_192_GCM),
            _ => (&cipher::AES_256, &aead::AES_256_GCM),
        }
    }

    /// Returns the prefix, a random nonce or initialization vector, and the ciphertext.
    fn encrypt(&self, key: &[u8], mut text: Vec<u8>) -> Option<Vec<u8>> {
        let (cbc, gcm) = self.algorithms();
        let nonce = match self.cipher {
            Cipher::AesCbc => {
                let secret = UnboundCipherKey::new(cbc, &self.secret).ok()?;
                let secret = PaddedBlockEncryptingKey::cbc_pkcs7(secret).ok()?;
                let context = secret.encrypt(&mut text).ok()?;
                <&[u8]>::try_from(&context).ok()?.to_vec()
            }
            Cipher::AesGcm => {
                let secret = LessSafeKey::new(UnboundKey::new(gcm, &self.secret).ok()?);
                let nonce: [u8; 12] = rand::random();
                let unique = Nonce::assume_unique_for_key(nonce);
                secret
                    .seal_in_place_append_tag(unique, Aad::from(key), &mut text)
                    .ok()?;
                nonce.to_vec()
            }
            Cipher::Secretbox => {
                let secret = XSalsa20Poly1305::new_from_slice(&self.secret).ok()?;
                let nonce: [u8; 24] = rand::random();
                text = secret.encrypt(&nonce.into(), &text[..]).ok()?;
                nonce.to_vec()
            }
        };
        Some([self.prefix.clone(), nonce, text].concat())
    }

    /// Decrypts what follows the prefix, which starts with a nonce or an initialization vector.
    fn decrypt(&self, key: &[u8], data: &[u8]) -> Option<Vec<u8>> {
        let (cbc, gcm) = self.algorithms();
        match self.cipher {
            Cipher::AesCbc => {
                let (vector, text) = data.split_first_chunk::<16>()?;
                let secret = UnboundCipherKey::new(cbc, &self.secret).ok()?;
                let secret = PaddedBlockDecryptingKey::cbc_pkcs7(secret).ok()?;
                let context = DecryptionContext::Iv128(vector.into());
                Some(secret.decrypt(&mut text.to_vec(), context).ok()?.to_vec())
            }
            Cipher::AesGcm => {
                let (nonce, text) = data.split_first_chunk()?;
                let secret = LessSafeKey::new(UnboundKey::new(gcm, &self.secret).ok()?);
                let nonce = Nonce::assume_unique_for_key(*nonce);
                let mut text = text.to_vec();
                // The key in etcd is authenticated, so that a value cannot be moved to another one.
                let plain = secret.open_in_place(nonce, Aad::from(key), &mut text);
                Some(plain.ok()?.to_vec())
            }
            Cipher::Secretbox => {
                let (nonce, text) = data.split_first_chunk::<24>()?;
                let secret = XSalsa20Poly1305::new_from_slice(&self.secret).ok()?;
                secret.decrypt(nonce.into(), text).ok()
            }
        }
    }
}

fn text(node: &Node) -> Option<&str> {
    match node {
        Node::Text(text) => Some(text.trim()),
        _ => None,
    }
}

fn field<'a>(node: &'a Node, name: &str) -> Option<&'a Node> {
    match node {
        Node::Map(fields) => fields
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value),
        _ => None,
    }
}

/// Returns the items of a field that is a list.
fn items<'a>(node: &'a Node, name: &str) -> std::slice::Iter<'a, Node> {
    match field(node, name) {
        Some(Node::List(items)) => items.iter(),
        _ => Default::default(),
    }
}
