//! Gets Google's access tokens by workload identity federation, which `object_store` lacks.
//!
//! The workload has a *subject token* from another issuer, such as Kubernetes. Google's Security
//! Token Service exchanges it for an access token. If the configuration names a service account,
//! a second request exchanges that token for one of the service account.

use super::Time;
use super::http::{BoxError, Connector, failure_of};
use crate::files::text;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use object_store::client::{HttpClient, HttpConnector};
use object_store::gcp::GcpCredential;
use object_store::{ClientOptions, CredentialProvider};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use std::fs::File;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tonic::async_trait;

const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const TOKEN_TYPE: &str = "urn:ietf:params:oauth:token-type:access_token";
/// The longest lifetime that is assumed for a token, and the default if its response names none.
const LIFETIME_SECONDS: u64 = 3600;
const FILE_BYTES_MAX: u64 = 1 << 20;

type Result<T> = std::result::Result<T, BoxError>;

/// A credential configuration of the type `external_account`, whose own token is in a file.
#[derive(Debug)]
pub(super) struct ExternalAccount {
    config: Value,
    client: HttpClient,
    token: Mutex<Option<CachedToken>>,
}

#[derive(Debug)]
struct CachedToken {
    credential: Arc<GcpCredential>,
    /// When to replace the token, which is after half of its lifetime.
    refresh_at: Instant,
}

/// Returns the string that a JSON pointer selects.
fn text<'a>(json: &'a Value, pointer: &str) -> Result<&'a str> {
    let value = json.pointer(pointer).and_then(Value::as_str);
    value.ok_or_else(|| format!("the field {} is missing", &pointer[1..]).into())
}

fn read(file: &str) -> Result<String> {
    let text = File::open(file).and_then(|file| text::read(file, FILE_BYTES_MAX));
    let text = text.map_err(|error| format!("cannot read {file}: {error}"))?;
    Ok(text.trim().to_owned())
}

impl ExternalAccount {
    /// Returns `None` if `file` has credentials of another type. It sends no request.
    pub(super) fn open(file: &str, options: &ClientOptions) -> Result<Option<Self>> {
        let config: Value = serde_json::from_str(&read(file)?).unwrap_or_default();
        if config["type"] != "external_account" {
            return Ok(None);
        }
        if !config["credential_source"]["file"].is_string() {
            Err(format!(
                "the external account in {file} does not read its token from a file: create it with \
                 `gcloud iam workload-identity-pools create-cred-config --credential-source-file`"
            ))?;
        }

        let account = Self {
            config,
            client: Connector.connect(options)?,
            token: Mutex::default(),
        };
        // Building the request once reports a missing field or an unreadable token file early.
        account.exchange_form()?;
        Ok(Some(account))
    }

    /// Returns the request for Google's Security Token Service. It reads the file again each time,
    /// because Kubernetes replaces the token in it.
    fn exchange_form(&self) -> Result<String> {
        let field = |pointer| text(&self.config, pointer);
        let mut subject_token = read(field("/credential_source/file")?)?;
        if field("/credential_source/format/type").is_ok_and(|format| format == "json") {
            let name = field("/credential_source/format/subject_token_field_name")?;
            subject_token =
                text(&serde_json::from_str(&subject_token)?, &format!("/{name}"))?.to_owned();
        }

        let fields = [
            ("grant_type", GRANT_TYPE),
            ("requested_token_type", TOKEN_TYPE),
            ("scope", SCOPE),
            ("audience", field("/audience")?),
            ("subject_token_type", field("/subject_token_type")?),
            ("subject_token", &subject_token),
        ];
        let encode_field =
            |(name, value)| format!("{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC));
        Ok(fields.map(encode_field).join("&"))
    }

    async fn post(&self, request: hyper::http::request::Builder, body: String) -> Result<Value> {
        let response = self.client.execute(request.body(body.into())?).await?;
        let status = response.status();
        let body = response.into_body().bytes().await?;
        if !status.is_success() {
            let body = String::from_utf8_lossy(&body);
            Err(format!(
                "Google issued no token (status code: {status}): {body}"
            ))?;
        }
        Ok(serde_json::from_slice(&body)?)
    }

    /// Returns a new access token and its lifetime in seconds.
    async fn fetch(&self) -> Result<(String, u64)> {
        let request = hyper::Request::post(text(&self.config, "/token_url")?)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let response = self.post(request, self.exchange_form()?).await?;
        let token = text(&response, "/access_token")?;

        // Without a service account to impersonate, the exchanged token is used as it is.
        let Ok(url) = text(&self.config, "/service_account_impersonation_url") else {
            let seconds = response["expires_in"].as_u64().unwrap_or(LIFETIME_SECONDS);
            return Ok((token.to_owned(), seconds.min(LIFETIME_SECONDS)));
        };

        let request = hyper::Request::post(url)
            .header(CONTENT_TYPE, "application/json")
            .header(AUTHORIZATION, format!("Bearer {token}"));
        let body = json!({"scope": [SCOPE], "lifetime": format!("{LIFETIME_SECONDS}s")});
        let response = self.post(request, body.to_string()).await?;
        let expires_at = text(&response, "/expireTime").and_then(|time| Ok(time.parse::<Time>()?));
        let seconds = expires_at.map_or(LIFETIME_SECONDS, |expires_at| {
            expires_at.since(Time::now()).as_secs()
        });
        let token = text(&response, "/accessToken")?;
        Ok((token.into(), seconds.min(LIFETIME_SECONDS)))
    }
}

#[async_trait]
impl CredentialProvider for ExternalAccount {
    type Credential = GcpCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<GcpCredential>> {
        let mut token = self.token.lock().await;
        if let Some(cached) = token.as_ref()
            && Instant::now() < cached.refresh_at
        {
            return Ok(cached.credential.clone());
        }

        let (bearer, seconds) = self.fetch().await.map_err(failure_of("GCS"))?;
        let refresh_at = Instant::now() + Duration::from_secs(seconds) / 2;
        let cached = token.insert(CachedToken {
            credential: Arc::new(GcpCredential { bearer }),
            refresh_at,
        });
        Ok(cached.credential.clone())
    }
}
