//! Reads S3 credentials from AWS's shared credentials file.

use super::http::failure_of;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use std::path::PathBuf;
use std::sync::Arc;
use tonic::async_trait;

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
        let text = std::fs::read_to_string(&self.file)
            .map_err(|error| format!("cannot read the credentials file {file}: {error}"))?;
        parse(&text, name).ok_or_else(|| {
            format!(
                "the profile [{name}] in {file} needs aws_access_key_id and aws_secret_access_key; \
                 AWS_PROFILE selects another one"
            )
        })
    }
}

/// Reads the `key = value` lines after the line `[profile]`. If a key is repeated, its last value
/// counts. Returns `None` if the profile or a required key is missing.
fn parse(text: &str, profile: &str) -> Option<AwsCredential> {
    let mut lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
    let name_of =
        |line: &'_ str| Some(line.strip_prefix('[')?.split_once(']')?.0.trim().to_owned());
    lines.find(|line| name_of(line).is_some_and(|name| name == profile))?;

    let settings = lines.take_while(|line| !line.starts_with('['));
    let settings = Vec::from_iter(settings.filter_map(|line| line.split_once('=')));
    let value = |wanted: &str| {
        let is_wanted = |(key, _): &&(&str, &str)| key.trim().eq_ignore_ascii_case(wanted);
        let (_, value) = settings.iter().rfind(is_wanted)?;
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
mod tests {
    use super::*;

    #[test]
    fn only_the_named_profile_is_read() {
        let text = "\u{feff}[default]\r\naws_access_key_id=a\r\n# aws_session_token = old\r\n\
                    AWS_SECRET_ACCESS_KEY = b= # ours\r\n[ other ]\naws_access_key_id = c\n\
                    aws_session_token = t\n";
        let found = parse(text, "default").map(|it| (it.key_id, it.secret_key, it.token));
        assert_eq!(found, Some(("a".to_owned(), "b=".to_owned(), None)));
        assert!(parse(text, "other").is_none() && parse(text, "absent").is_none());
    }
}
