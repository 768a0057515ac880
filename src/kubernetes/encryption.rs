//! Decrypts values that kube-apiserver has encrypted at rest with a local key.

use super::{Decoded, ENCRYPTED};
use crate::yaml::{self, Document, Node};
use aws_lc_rs::aead::{self, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::cipher::{self, DecryptionContext, PaddedBlockDecryptingKey, UnboundCipherKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crypto_secretbox::XSalsa20Poly1305;
use crypto_secretbox::aead::{Aead, KeyInit};
use std::path::Path;

/// The reason why an encryption configuration is unusable. The message contains no key.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0}")]
    File(yaml::Error),
    #[error("the file is not valid YAML or JSON")]
    Syntax,
    #[error(
        "the file has no aescbc, aesgcm or secretbox key: name the file that kube-apiserver gets \
         as --encryption-provider-config; values of a KMS provider cannot be decrypted"
    )]
    NoKeys,
    #[error("the secret of the {0} key {1:?} is not the base64 of {2} bytes")]
    Secret(&'static str, String, &'static str),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Provider {
    AesCbc,
    AesGcm,
    Secretbox,
}

const PROVIDERS: [(&str, Provider); 3] = [
    ("aescbc", Provider::AesCbc),
    ("aesgcm", Provider::AesGcm),
    ("secretbox", Provider::Secretbox),
];

#[derive(Clone)]
struct Key {
    /// What precedes the ciphertext in a stored value.
    prefix: Vec<u8>,
    provider: Provider,
    secret: Vec<u8>,
}

/// The local keys of an `EncryptionConfiguration`.
#[derive(Clone)]
pub(crate) struct Keys(Vec<Key>);

impl Keys {
    pub(crate) fn read(path: &Path) -> Result<Self, Error> {
        let document = Document::read(path).map_err(|error| match error {
            // These messages may quote the file.
            yaml::Error::Syntax(_) | yaml::Error::Content(_) => Error::Syntax,
            error => Error::File(error),
        })?;
        let mut keys = Vec::new();
        for entry in items(&document.root, "resources").flat_map(|it| items(it, "providers")) {
            for (name, provider) in PROVIDERS {
                for key in field(entry, name)
                    .into_iter()
                    .flat_map(|it| items(it, "keys"))
                {
                    keys.push(Key::new(name, provider, key)?);
                }
            }
        }
        match keys.is_empty() {
            true => Err(Error::NoKeys),
            false => Ok(Self(keys)),
        }
    }

    /// Returns the plaintext of the value that is stored under `key`, if one of the keys fits.
    pub(crate) fn decrypt(&self, key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
        // Several keys may have the same name. CBC does not detect a wrong one, so the result must
        // also look like an object.
        let is_object = |plain: &Vec<u8>| {
            let decoded = super::decode(plain);
            matches!(decoded, Some(Decoded::Object { .. } | Decoded::Envelope(_)))
        };
        let decrypt = |it: &Key| it.decrypt(key, value.strip_prefix(&it.prefix[..])?);
        self.0.iter().filter_map(decrypt).find(is_object)
    }
}

impl Key {
    fn new(provider_name: &'static str, provider: Provider, node: &Node) -> Result<Self, Error> {
        let text = |name| match field(node, name) {
            Some(Node::Text(text)) => text.trim(),
            _ => "",
        };
        let (name, secret) = (text("name"), STANDARD.decode(text("secret")));
        let (lengths, expected): (&[usize], _) = match provider {
            Provider::Secretbox => (&[32], "32"),
            _ => (&[16, 24, 32], "16, 24 or 32"),
        };
        let secret = secret.ok().filter(|it| lengths.contains(&it.len()));
        Ok(Self {
            prefix: [ENCRYPTED, format!("{provider_name}:v1:{name}:").as_bytes()].concat(),
            provider,
            secret: secret.ok_or_else(|| Error::Secret(provider_name, name.into(), expected))?,
        })
    }

    /// Decrypts what follows the prefix, which starts with a nonce or an initialization vector.
    fn decrypt(&self, key: &[u8], data: &[u8]) -> Option<Vec<u8>> {
        let (cbc, gcm) = match self.secret.len() {
            16 => (&cipher::AES_128, &aead::AES_128_GCM),
            24 => (&cipher::AES_192, &aead::AES_192_GCM),
            _ => (&cipher::AES_256, &aead::AES_256_GCM),
        };
        match self.provider {
            Provider::AesCbc => {
                let (vector, text) = data.split_first_chunk::<16>()?;
                let secret = UnboundCipherKey::new(cbc, &self.secret).ok()?;
                let secret = PaddedBlockDecryptingKey::cbc_pkcs7(secret).ok()?;
                let context = DecryptionContext::Iv128(vector.into());
                Some(secret.decrypt(&mut text.to_vec(), context).ok()?.to_vec())
            }
            Provider::AesGcm => {
                let (nonce, text) = data.split_first_chunk()?;
                let secret = LessSafeKey::new(UnboundKey::new(gcm, &self.secret).ok()?);
                let (nonce, mut text) = (Nonce::assume_unique_for_key(*nonce), text.to_vec());
                // The key in etcd is authenticated, so that a value cannot be moved to another one.
                let plain = secret.open_in_place(nonce, Aad::from(key), &mut text);
                Some(plain.ok()?.to_vec())
            }
            Provider::Secretbox => {
                let (nonce, text) = data.split_first_chunk::<24>()?;
                let secret = XSalsa20Poly1305::new_from_slice(&self.secret).ok()?;
                secret.decrypt(nonce.into(), text).ok()
            }
        }
    }
}

fn field<'a>(node: &'a Node, name: &str) -> Option<&'a Node> {
    match node {
        Node::Map(fields) => fields.iter().find(|it| it.0 == name).map(|it| &it.1),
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
