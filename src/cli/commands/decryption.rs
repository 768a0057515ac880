//! The flag `--encryption-config`, which several commands share.

use crate::error::UsageError;
use crate::kubernetes::encryption::Keys;
use crate::kubernetes::is_encrypted;
use crate::mvcc::check::quoted;
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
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
    pub(super) fn open(&self) -> Result<Decryption, UsageError> {
        let read = |path: &PathBuf| {
            let failed = |error| format!("--encryption-config {}: {error}", path.display());
            Keys::read(path).map_err(|error| UsageError::new(failed(error)))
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
    /// Replaces an encrypted value with its plaintext, if possible.
    pub(super) fn apply(&mut self, kv: &mut KeyValue) {
        let Some(keys) = self.keys.as_ref().filter(|_| is_encrypted(&kv.value)) else {
            return;
        };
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
