//! The credentials for a source, in a command that also reaches another cluster.

use super::Location;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::files::input::password;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueHint};
use std::path::PathBuf;

/// How to log in to a source that is a server.
#[derive(Debug, Args)]
#[command(next_help_heading = "Another cluster as the source")]
pub(crate) struct LoginArgs {
    /// User for the source, or '' for none
    ///
    /// With this flag, --source-cacert or --source-cert, the source gets none of the TLS flags,
    /// users, passwords and tenants that are meant for the other cluster.
    #[arg(long, value_name = "NAME[:PASSWORD]")]
    source_user: Option<String>,
    /// File whose first line is the password for --source-user
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "source_user")]
    source_password_file: Option<PathBuf>,
    /// CA bundle for verifying the source's certificate
    #[arg(long, value_name = "FILE")]
    source_cacert: Option<PathBuf>,
    /// Client certificate file for the source
    #[arg(long, value_name = "FILE", requires = "source_key")]
    source_cert: Option<PathBuf>,
    /// Private key file for --source-cert
    #[arg(long, value_name = "FILE", requires = "source_cert")]
    source_key: Option<PathBuf>,
    /// Instance to read on a source that has tenants
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    source_tenant: Option<String>,
}

impl LoginArgs {
    pub(crate) fn is_given(&self) -> bool {
        self.has_credentials() || self.source_tenant.is_some()
    }

    fn has_credentials(&self) -> bool {
        self.source_user.is_some() || self.source_cacert.is_some() || self.source_cert.is_some()
    }

    /// Applies the flags to a source. Call this once, because the password may come from a pipe.
    pub(crate) fn apply(&self, location: Location) -> Result<Location, UsageError> {
        if !self.is_given() {
            return Ok(location);
        }
        let Location::Server(mut client) = location else {
            return Err(UsageError::new(format!(
                "{location} is not a server: omit the --source-* flags"
            )));
        };

        if self.has_credentials() {
            let (user, password) = self.user_and_password()?.unzip();
            *client = ClientArgs {
                user,
                password,
                password_file: None,
                cacert: self.source_cacert.clone(),
                cert: self.source_cert.clone(),
                key: self.source_key.clone(),
                insecure_skip_tls_verify: false,
                tenant: None,
                ..(*client).clone()
            };
        }
        if let Some(tenant) = &self.source_tenant {
            client.tenant = Some(tenant.clone());
        }
        Ok(Location::Server(client))
    }

    /// A user without a password is an error, because the client would fall back to the variable or
    /// the typed password of the other cluster.
    fn user_and_password(&self) -> Result<Option<(String, String)>, UsageError> {
        let Some(user) = self.source_user.as_deref().filter(|user| !user.is_empty()) else {
            return Ok(None);
        };

        if let Some(path) = &self.source_password_file {
            let password = password::read(path).map_err(|error| {
                UsageError::new(format!(
                    "--source-password-file {}: {error}",
                    path.display()
                ))
            })?;
            return Ok(Some((user.to_owned(), password)));
        }
        match user.split_once(':') {
            Some((name, password)) => Ok(Some((name.to_owned(), password.to_owned()))),
            None => Err(UsageError::new(
                "--source-user has no password: add --source-password-file",
            )),
        }
    }
}
