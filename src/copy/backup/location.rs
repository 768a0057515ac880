//! Opens the object store that a URL names.
//!
//! Without credentials, `object_store` asks the cloud's metadata address for some. This module
//! allows that only with `--instance-credentials`.

use super::credentials_file::Profile;
use super::external_account::ExternalAccount;
use super::http::{BoxError, Connector};
use crate::error::UsageError;
use clap::Args;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as S3, Checksum};
use object_store::azure::{AzureConfigKey as Azure, MicrosoftAzureBuilder};
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey as Google};
use object_store::local::LocalFileSystem;
use object_store::prefix::PrefixStore;
use object_store::{ClientOptions, ObjectStore, RetryConfig};
use std::ffi::OsString;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

pub(super) const SCHEMES: [&str; 4] = ["file://", "s3://", "gs://", "az://"];

type Variables = [(OsString, OsString)];
type Store = Arc<dyn ObjectStore>;
type Result<T> = std::result::Result<T, BoxError>;

#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct CredentialArgs {
    /// Allow asking the cloud's metadata service for credentials
    ///
    /// Without this flag, the credentials for an archive come only from AWS_*, GOOGLE_* or AZURE_*
    /// variables, or from AWS's credentials file.
    #[arg(long)]
    pub(crate) instance_credentials: bool,
}

/// Returns the directory that `url` names, if it names one.
pub(super) fn directory(url: &str) -> Option<&Path> {
    let path = url.strip_prefix("file://").unwrap_or(url);

    // `s3:bucket` and `s3//bucket` are mistyped URLs, and must not become a local directory.
    let first_component = path.split('/').next().unwrap_or_default();
    let begins_with = |scheme: &&str| path.starts_with(&scheme.replace(':', ""));
    let lacks_colon = SCHEMES.iter().any(begins_with);
    if path.is_empty() || first_component.contains(':') || lacks_colon {
        return None;
    }
    Some(Path::new(path))
}

/// Returns the settings in the variables that begin with `prefix`. Empty ones count as unset.
fn settings<'a, K: FromStr>(variables: &'a Variables, prefix: &str) -> Vec<(K, &'a str)> {
    let settings = variables.iter().filter_map(|(name, value)| {
        let name = name.to_str()?;
        let value = value.to_str()?.trim();
        let key = name.to_ascii_lowercase().parse().ok()?;
        (name.starts_with(prefix) && !value.is_empty()).then_some((key, value))
    });
    settings.collect()
}

fn variable<'a>(variables: &'a Variables, name: &str) -> Option<&'a str> {
    let (_, value) = variables.iter().find(|(key, _)| key == name)?;
    value.to_str().filter(|value| !value.is_empty())
}

/// Returns the profile in AWS's credentials file, if there is such a file. With the instance's
/// credentials, the file in the home directory is ignored.
fn profile(variables: &Variables, uses_instance: bool) -> Option<Profile> {
    let configured_file = variable(variables, "AWS_SHARED_CREDENTIALS_FILE").map(Into::into);
    let default_file =
        variable(variables, "HOME").map(|home| Path::new(home).join(".aws/credentials"));
    let file = configured_file.or(default_file.filter(|file| !uses_instance && file.exists()))?;
    let name = variable(variables, "AWS_PROFILE").map_or("default".into(), String::from);
    Some(Profile { file, name })
}

fn client_options() -> ClientOptions {
    // Only an endpoint that the user has set can begin with `http://`.
    ClientOptions::new().with_allow_http(true)
}

/// Returns the retry policy of `object_store`.
///
/// It retries only a few times, so that errors appear quickly; `backup run` and `retries.rs` add
/// their own attempts. A retry reuses the signature of the first request, which S3 accepts for 15
/// minutes, so the timeout has to stay below that.
fn retries() -> RetryConfig {
    RetryConfig {
        max_retries: 4,
        retry_timeout: Duration::from_secs(600),
        ..RetryConfig::default()
    }
}

/// Rejects an endpoint that the client could not make a request from.
fn check_endpoint(endpoint: Option<String>) -> Result<()> {
    let Some(endpoint) = endpoint else {
        return Ok(());
    };
    let url = endpoint.parse::<hyper::Uri>();
    if url.is_ok_and(|url| matches!(url.scheme_str(), Some("http" | "https"))) {
        return Ok(());
    }
    Err(format!("the endpoint {endpoint:?} is not an http:// or https:// URL").into())
}

impl CredentialArgs {
    /// Opens the store without sending a request.
    pub(super) fn open(self, url: &str) -> std::result::Result<Store, UsageError> {
        let store = match directory(url) {
            Some(path) => local(path),
            None if url.contains(['@', '?']) => {
                return Err(UsageError::new(
                    "the URL of an archive cannot hold credentials or options: use variables",
                ));
            }
            None => self.remote(url, &Vec::from_iter(std::env::vars_os())),
        };
        store.map_err(|error| UsageError::new(format!("cannot open the archive {url}: {error}")))
    }

    fn remote(self, url: &str, variables: &Variables) -> Result<Store> {
        let (scheme, bucket_and_prefix) = url.split_once("://").unwrap_or_default();
        let (bucket, prefix) = bucket_and_prefix
            .split_once('/')
            .unwrap_or((bucket_and_prefix, ""));
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
        let is_valid = !bucket.is_empty() && bucket.chars().all(is_allowed);

        let store = match scheme {
            "s3" if is_valid => self.s3(bucket, variables)?,
            "gs" if is_valid => self.google(bucket, variables)?,
            "az" if is_valid => self.azure(bucket, variables)?,
            _ => Err(
                "expected a directory, s3://BUCKET/PATH, gs://BUCKET/PATH or \
                      az://CONTAINER/PATH; AWS_ENDPOINT_URL selects an S3 server",
            )?,
        };

        let prefix = object_store::path::Path::parse(prefix)?;
        Ok(Arc::new(PrefixStore::new(store, prefix)))
    }

    /// Fails if there are no credentials, unless those of the cloud instance may be used. The error
    /// advises the user to set `variables`.
    fn require(self, has_credentials: bool, variables: &str) -> Result<()> {
        if has_credentials || self.instance_credentials {
            return Ok(());
        }
        Err(format!(
            "no credentials were found: set {variables}, or add --instance-credentials to use \
             those of this cloud instance"
        )
        .into())
    }

    fn s3(self, bucket: &str, variables: &Variables) -> Result<Store> {
        let mut builder = AmazonS3Builder::new().with_client_options(client_options());
        for (key, value) in settings(variables, "AWS_") {
            builder = builder.with_config(key, value);
        }

        let has = |key| builder.get_config_value(&key).is_some();
        let has_key = has(S3::AccessKeyId) && has(S3::SecretAccessKey);
        let has_token = has(S3::WebIdentityTokenFile) && has(S3::RoleArn);
        let has_checksum = has(S3::Checksum);
        let has_token_file = has(S3::WebIdentityTokenFile);
        let sts = builder.get_config_value(&S3::StsEndpoint);
        if has_token && !has_key && sts.is_some_and(|url| !url.starts_with("https://")) {
            Err("AWS_ENDPOINT_URL_STS must be an https:// URL")?;
        }

        if !has_key && !has_token {
            match profile(variables, self.instance_credentials) {
                Some(profile) => {
                    profile.read()?;
                    builder = builder.with_credentials(Arc::new(profile));
                }
                None if has_token_file => {
                    self.require(false, "AWS_ROLE_ARN for the web identity")?
                }
                None => self.require(
                    false,
                    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_SHARED_CREDENTIALS_FILE",
                )?,
            }
        }

        // A bucket with Object Lock refuses an upload without a checksum. So one is sent, unless
        // the user has chosen an algorithm, or has asked for checksums only where required.
        let calculation = variable(variables, "AWS_REQUEST_CHECKSUM_CALCULATION");
        let is_declined =
            calculation.is_some_and(|when| when.eq_ignore_ascii_case("when_required"));
        if !has_checksum && !is_declined {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }

        check_endpoint(builder.get_config_value(&S3::Endpoint))?;
        check_endpoint(builder.get_config_value(&S3::S3Endpoint))?;

        let builder = builder.with_bucket_name(bucket).with_retry(retries());
        Ok(Arc::new(builder.with_http_connector(Connector).build()?))
    }

    fn google(self, bucket: &str, variables: &Variables) -> Result<Store> {
        let mut builder = GoogleCloudStorageBuilder::new().with_client_options(client_options());
        for (key, value) in settings(variables, "GOOGLE_") {
            builder = builder.with_config(key, value);
        }

        let has = |key| builder.get_config_value(&key).is_some();
        let has_account = has(Google::ServiceAccount) || has(Google::ServiceAccountKey);
        let has_credentials = has_account || has(Google::ApplicationCredentials);
        self.require(has_credentials, "GOOGLE_APPLICATION_CREDENTIALS")?;

        check_endpoint(builder.get_config_value(&Google::BaseUrl))?;
        if let Some(file) = builder.get_config_value(&Google::ApplicationCredentials)
            && !has_account
            && let Some(account) = ExternalAccount::open(&file, &client_options())?
        {
            builder = builder.with_credentials(Arc::new(account));
        }

        let builder = builder.with_bucket_name(bucket).with_retry(retries());
        Ok(Arc::new(builder.with_http_connector(Connector).build()?))
    }

    fn azure(self, container: &str, variables: &Variables) -> Result<Store> {
        let mut builder = MicrosoftAzureBuilder::new().with_client_options(client_options());
        for (key, value) in settings(variables, "AZURE_") {
            builder = builder.with_config(key, value);
        }

        let has = |key| builder.get_config_value(&key).is_some();
        let has_key = has(Azure::AccessKey) || has(Azure::SasKey) || has(Azure::Token);
        let has_secret = has(Azure::ClientSecret) || has(Azure::FederatedTokenFile);
        let has_client = has(Azure::ClientId) && has(Azure::AuthorityId) && has_secret;
        let kind = builder.get_config_value(&Azure::CredentialType);
        self.require(
            (has_key || has_client) && kind.as_deref() != Some("managed_identity"),
            "AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY",
        )?;

        check_endpoint(builder.get_config_value(&Azure::Endpoint))?;
        let builder = builder.with_container_name(container).with_retry(retries());
        Ok(Arc::new(builder.with_http_connector(Connector).build()?))
    }
}

fn local(path: &Path) -> Result<Store> {
    // This only checks that the directory exists and can be read.
    path.read_dir()?;
    let store = LocalFileSystem::new_with_prefix(path)?;
    Ok(Arc::new(store.with_fsync(true)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The stores are only built, which sends no request.
    #[test]
    fn store_needs_complete_credentials() {
        let azure = "AZURE_STORAGE_ACCOUNT_NAME=a AZURE_STORAGE_ACCOUNT_KEY=YQ==";
        for (url, variables, is_complete) in [
            ("s3://b/p", "", false),
            (
                "s3://b/p",
                "AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY=",
                false,
            ),
            (
                "s3://b/p",
                "AWS_ROLE_ARN=a AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/a",
                false,
            ),
            (
                "s3://b/p",
                "AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b",
                true,
            ),
            ("gs://b/p", "GOOGLE_APPLICATION_CREDENTIALS=", false),
            (
                "az://b/p",
                "AZURE_STORAGE_ACCOUNT_NAME=a AZURE_CLIENT_ID=b",
                false,
            ),
            (
                "az://b/p",
                &format!("{azure} AZURE_CREDENTIAL_TYPE=managed_identity"),
                false,
            ),
            ("az://b/p", azure, true),
        ] {
            let pairs = variables.split(' ').filter_map(|it| it.split_once('='));
            let pairs = Vec::from_iter(pairs.map(|(name, value)| (name.into(), value.into())));
            let opened = CredentialArgs {
                instance_credentials: false,
            }
            .remote(url, &pairs);
            let is_refused = opened.is_err_and(|it| it.to_string().contains("no credentials"));
            assert_eq!(is_refused, !is_complete, "{variables}");
        }
    }
}
