//! Reads S3 credentials from AWS's shared credentials file.

use super::http::failure_of;
use crate::files::text;
use ini::{Ini, ParseError, ParseOption};
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use std::error::Error;
use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;
use tonic::async_trait;

const FILE_BYTES_MAX: u64 = 1 << 20;

/// A profile in a credentials file. The file is read for each request, so new keys need no restart.
#[derive(Debug)]
pub(super) struct Profile {
    pub(super) file: PathBuf,
    pub(super) name: String,
}

impl Profile {
    pub(super) fn read(&self) -> Result<AwsCredential, String> {
        let file = self.file.display();
        let name = &self.name;
        let unreadable =
            |error: &dyn Error| format!("cannot read the credentials file {file}: {error}");

        let text = File::open(&self.file).and_then(|file| text::read(file, FILE_BYTES_MAX));
        let text = text.map_err(|error| unreadable(&error))?;
        let profiles = parse(&text).map_err(|error| unreadable(&error))?;
        credential(&profiles, name).ok_or_else(|| {
            format!(
                "the profile [{name}] in {file} needs aws_access_key_id and aws_secret_access_key; \
                 AWS_PROFILE selects another one"
            )
        })
    }
}

fn parse(text: &str) -> Result<Ini, ParseError> {
    // The parser would take an indented comment for the start of the next key.
    let lines = Vec::from_iter(text.lines().map(str::trim));
    let options = ParseOption {
        enabled_escape: false,
        enabled_quote: false,
        ..ParseOption::default()
    };
    Ini::load_from_str_opt(&lines.join("\n"), options)
}

/// If a key is repeated, its last value counts. Returns `None` if the profile or a required key is
/// missing.
fn credential(profiles: &Ini, name: &str) -> Option<AwsCredential> {
    let profile = profiles.section(Some(name))?;
    let value = |wanted: &str| {
        let (_, value) = profile
            .iter()
            .rfind(|(key, _)| key.eq_ignore_ascii_case(wanted))?;
        // A comment may follow the value.
        Some(value.split_whitespace().next()?.to_owned())
    };

    Some(AwsCredential {
        key_id: value("aws_access_key_id")?,
        secret_key: value("aws_secret_access_key")?,
        token: value("aws_session_token"),
    })
}

#[async_trait]
impl CredentialProvider for Profile {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let credential = self
            .read()
            .map_err(|reason| failure_of("S3")(reason.into()))?;
        Ok(Arc::new(credential))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_profile_is_read() {
        let text = "[default]\r\n  # ours\r\naws_access_key_id=a\r\n# aws_session_token = old\r\n\
                    AWS_SECRET_ACCESS_KEY = b= # ours\r\n[ other ]\naws_access_key_id = c\n\
                    aws_session_token = t\n";
        let profiles = parse(text).unwrap();

        let found = credential(&profiles, "default").unwrap();
        assert_eq!(
            (&*found.key_id, &*found.secret_key, found.token),
            ("a", "b=", None)
        );
        assert!(credential(&profiles, "other").is_none());
        assert!(credential(&profiles, "absent").is_none());
    }
}
