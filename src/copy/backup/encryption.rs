//! Compresses data with zstd, and encrypts it in the age format.

use super::segment::sha256;
use crate::error::UsageError;
use crate::files::input::Input;
use crate::files::text;
use age::{DecryptError, Decryptor, Encryptor, Identity, IdentityFile, Recipient};
use anyhow::{Result, bail};
use aws_lc_rs::hmac;
use clap::{Args, ValueHint};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// The fastest ordinary level, because a backup often shares its machine with the source.
const COMPRESSION_LEVEL: i32 = 1;
const KEY_FILE_BYTES_MAX: u64 = 1 << 20;

// These flags have no environment variables, because an empty variable would turn encryption off.
#[derive(Debug, Args)]
pub(crate) struct RecipientArgs {
    /// Encrypt to this age public key (repeatable)
    #[arg(long, value_name = "age1...")]
    recipient: Vec<String>,
    /// Encrypt to the age public keys in this file, one per line
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    recipients_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct IdentityArgs {
    /// Decrypt the archive with the age secret keys in this file (repeatable)
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) identity: Vec<PathBuf>,
    /// The flag that errors name.
    #[arg(skip = "--identity")]
    pub(crate) flag: &'static str,
}

/// The public keys of a backup. There are none if it is not encrypted.
pub(crate) struct Recipients {
    keys: Vec<Box<dyn Recipient + Send + Sync>>,
    /// Identifies the keys without revealing them.
    pub(crate) id: Option<String>,
    /// The key for the fingerprints in segment headers, which is made from the public keys. Headers
    /// are not encrypted, so a plain hash of a change would let any reader of the archive test
    /// guesses of its value. With this key, the reader would need the public keys for that.
    pub(super) fingerprint_key: hmac::Key,
}

/// The secret keys of a reader.
pub(crate) struct Identities {
    keys: Vec<Box<dyn Identity + Send + Sync>>,
    flag: &'static str,
}

/// Returns the lines of a key file, without comments. Fails if there are none.
fn key_lines(path: &Path) -> Result<Vec<String>, UsageError> {
    let failed = |cause: String| UsageError::new(format!("cannot use {}: {cause}", path.display()));
    let text = Input::open(path).and_then(|file| text::read(file, KEY_FILE_BYTES_MAX));
    let text = text.map_err(|error| failed(error.to_string()))?;

    let lines: Vec<String> = text
        .split(['\n', '\r'])
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(String::from)
        .collect();
    if lines.is_empty() {
        return Err(failed("it holds no key".into()));
    }
    Ok(lines)
}

/// Parses a public key. The errors omit the text, because it may be a secret.
#[allow(deprecated, reason = "age-keygen makes X25519 keys by default")]
fn recipient(text: &str) -> Result<Box<dyn Recipient + Send + Sync>, UsageError> {
    if let Ok(key) = text.parse::<age::x25519::Recipient>() {
        return Ok(Box::new(key));
    }
    match text.parse::<age::pq::Recipient>() {
        Ok(key) => Ok(Box::new(key)),
        Err(_) if text.contains("AGE-SECRET-KEY") => Err(UsageError::new(
            "a recipient is a secret key: give the public key that `age-keygen -y FILE` prints",
        )),
        Err(_) => Err(UsageError::new(
            "a recipient is not a valid public key of age-keygen, which begins with age1",
        )),
    }
}

impl RecipientArgs {
    /// Fails unless every given key can be used.
    pub(crate) fn load(&self) -> Result<Recipients, UsageError> {
        let mut texts = Vec::from_iter(self.recipient.iter().map(|text| text.trim().to_owned()));
        if let Some(path) = &self.recipients_file {
            texts.extend(key_lines(path)?);
        }
        texts.sort();
        texts.dedup();

        let joined_keys = texts.join(" ");
        let keys = texts.iter().map(|text| recipient(text));
        let recipients = Recipients {
            keys: keys.collect::<Result<_, _>>()?,
            id: (!texts.is_empty()).then(|| sha256(format!("recipients {joined_keys}").as_bytes())),
            fingerprint_key: hmac::Key::new(hmac::HMAC_SHA256, joined_keys.as_bytes()),
        };

        // Encrypting nothing shows whether the keys can be used together.
        let trial = recipients.encode(io::empty(), io::sink());
        trial.map_err(|error| UsageError::new(format!("cannot use the recipients: {error}")))?;
        Ok(recipients)
    }
}

impl Recipients {
    /// Compresses `input`, and encrypts it if there are keys.
    pub(super) fn encode(&self, input: impl Read, output: impl Write) -> io::Result<()> {
        if self.keys.is_empty() {
            return zstd::stream::copy_encode(input, output, COMPRESSION_LEVEL);
        }

        let keys = self.keys.iter().map(|key| &**key as &dyn Recipient);
        let encryptor = Encryptor::with_recipients(keys).map_err(io::Error::other)?;
        let mut output = encryptor.wrap_output(output)?;
        zstd::stream::copy_encode(input, &mut output, COMPRESSION_LEVEL)?;
        output.finish().map(drop)
    }
}

impl IdentityArgs {
    pub(crate) fn load(&self) -> Result<Identities, UsageError> {
        let mut keys = Vec::new();
        for path in &self.identity {
            let file = IdentityFile::from_buffer(key_lines(path)?.join("\n").as_bytes());
            // The outer error is for a malformed file, and the inner one for unusable keys.
            let Ok(Ok(file_keys)) = file.map(IdentityFile::into_identities) else {
                return Err(UsageError::new(format!(
                    "{} is not a key file of age-keygen, whose keys begin with AGE-SECRET-KEY-",
                    path.display()
                )));
            };
            keys.extend(file_keys);
        }
        let flag = self.flag;
        Ok(Identities { keys, flag })
    }
}

impl Identities {
    pub(super) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Reverses [`Recipients::encode`].
    pub(super) fn decode<'a>(
        &self,
        input: impl Read + 'a,
        is_encrypted: bool,
    ) -> Result<Box<dyn Read + 'a>> {
        if !is_encrypted {
            return Ok(Box::new(zstd::Decoder::new(input)?));
        }

        let keys = self.keys.iter().map(|key| &**key as &dyn Identity);
        let flag = self.flag;
        match Decryptor::new(input)?.decrypt(keys) {
            Err(DecryptError::NoMatchingKeys) if self.is_empty() => bail!(UsageError::new(
                format!("the archive is encrypted: give the secret key with {flag} FILE")
            )),
            Err(DecryptError::NoMatchingKeys) => bail!(UsageError::new(format!(
                "no key of {flag} can decrypt this part of the archive"
            ))),
            decrypted => Ok(Box::new(zstd::Decoder::new(decrypted?)?)),
        }
    }
}
