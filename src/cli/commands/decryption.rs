//! The flag `--encryption-config`, which several commands share.

use crate::error::UsageError;
use crate::kubernetes::encryption::{Error, Keys, Provider};
use crate::kubernetes::is_encrypted;
use crate::mvcc::check::quoted;
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use clap::{Args, ValueHint};
use std::path::PathBuf;

/// Where the keys for encrypted Kubernetes objects are.
#[derive(Debug, Args)]
pub(super) struct DecryptionArgs {
    /// Read encrypted Kubernetes objects with the keys in this file
    ///
    /// This is the file that kube-apiserver gets as --encryption-provider-config. Its aescbc,
    /// aesgcm and secretbox keys are used. Values of a KMS provider stay encrypted.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(super) encryption_config: Option<PathBuf>,
}

impl DecryptionArgs {
    /// Reads the file of the flag, if it is set. Fails if the file has no local key, because then
    /// nothing could be decrypted.
    pub(super) fn open(&self) -> Result<Decryption, UsageError> {
        self.open_with(|provider| matches!(provider, Provider::Local(_)))
    }

    /// Also accepts a file without local keys, which still shows what kube-apiserver reads.
    pub(super) fn open_for_writing(&self) -> Result<Decryption, UsageError> {
        self.open_with(|_| true)
    }

    fn open_with(&self, is_useful: fn(&Provider) -> bool) -> Result<Decryption, UsageError> {
        let read = |path: &PathBuf| {
            let error = match Keys::read(path) {
                Ok(keys) if keys.all().iter().any(is_useful) => return Ok(keys),
                Ok(_) => Error::NoKeys,
                Err(error) => error,
            };
            Err(UsageError::new(format!(
                "--encryption-config {}: {error}",
                path.display()
            )))
        };

        Ok(Decryption {
            keys: self.encryption_config.as_ref().map(read).transpose()?,
            failures: 0,
            first_failure: None,
        })
    }
}

/// Decrypts values, and counts those for which no key fits.
#[derive(Clone)]
pub(super) struct Decryption {
    /// The keys, or `None` if the flag is not set.
    keys: Option<Keys>,
    failures: u64,
    first_failure: Option<String>,
}

impl Decryption {
    pub(super) fn keys(&self) -> Option<&Keys> {
        self.keys.as_ref()
    }

    /// Returns a value without its encryption, or `None` if it cannot be decrypted.
    ///
    /// Some providers bind the ciphertext to the key under which it is stored. If the value has
    /// been moved, `old_key` is its former key, which is tried as well.
    pub(super) fn plaintext(&self, kv: &KeyValue, old_key: Option<&[u8]>) -> Option<Bytes> {
        if !is_encrypted(&kv.value) {
            return Some(kv.value.clone());
        }

        let decrypt = |key: &[u8]| self.keys()?.decrypt(key, &kv.value);
        decrypt(&kv.key)
            .or_else(|| decrypt(old_key?))
            .map(Bytes::from)
    }

    /// Returns a key with its plaintext, or as it is if that is unknown.
    pub(super) fn decrypted(&self, kv: &KeyValue) -> KeyValue {
        let mut plain = kv.clone();
        if let Some(value) = self.plaintext(kv, None) {
            plain.value = value;
        }
        plain
    }

    /// Replaces an encrypted value with its plaintext, if possible.
    pub(super) fn apply(&mut self, kv: &mut KeyValue) {
        let Some(keys) = &self.keys else {
            return;
        };
        if !is_encrypted(&kv.value) {
            return;
        }

        match keys.decrypt(&kv.key, &kv.value) {
            Some(plain) => kv.value = plain.into(),
            None => {
                self.failures += 1;
                self.first_failure.get_or_insert_with(|| quoted(&kv.key));
            }
        }
    }

    /// Warns if values have stayed encrypted although the flag is set.
    pub(super) fn finish(self) {
        if let Some(key) = self.first_failure {
            progress::warn(format_args!(
                "no key in --encryption-config decrypts {} values, such as that of {key}: they \
                 need a KMS provider, or the file from the time when they were written",
                self.failures
            ));
        }
    }
}
