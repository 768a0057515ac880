//! The flags for TLS and authentication.

use super::BooleanFlag;
use clap::Args;
use serde::Serialize;

/// The certificates of the client ports.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct TlsFlags {
    /// Server certificate (PEM), required for https
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    cert_file: Option<String>,
    /// Private key for --cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    key_file: Option<String>,
    /// CA certificates for verifying clients (PEM)
    ///
    /// When this is set, every client must present a certificate signed by one of these CAs.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    trusted_ca_file: Option<String>,
    /// Authenticate users by client certificate [default: false]
    ///
    /// The certificate's common name is the user name. Requires --trusted-ca-file, which makes
    /// client certificates mandatory even without this flag.
    #[arg(long, boolean(), help_heading = "TLS")]
    client_cert_auth: Option<String>,
    /// Revocation list for client certificates (PEM or DER)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "TLS")]
    client_crl_file: Option<String>,
    /// Host names allowed in client certificates
    ///
    /// A comma-separated list. A client certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    #[arg(long, value_name = "HOSTS", help_heading = "TLS")]
    client_cert_allowed_hostname: Option<String>,
    /// Common names allowed in client certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    #[arg(long, value_name = "NAMES", help_heading = "TLS")]
    client_cert_allowed_cn: Option<String>,
    /// Use a self-signed certificate for clients [default: false]
    ///
    /// The certificate is generated and stored in the data directory.
    #[arg(long, boolean(), help_heading = "TLS")]
    auto_tls: Option<String>,
    /// Validity of self-signed certificates in years [default: 1]
    #[arg(long, value_name = "YEARS", help_heading = "TLS")]
    self_signed_cert_validity: Option<String>,
    /// Minimum TLS version: TLS1.2 or TLS1.3 [default: TLS1.2]
    #[arg(long, value_name = "VERSION", help_heading = "TLS")]
    tls_min_version: Option<String>,
    /// Maximum TLS version [default: the newest supported]
    #[arg(long, value_name = "VERSION", help_heading = "TLS")]
    tls_max_version: Option<String>,
    /// TLS 1.2 cipher suites, comma-separated [default: all supported]
    #[arg(long, value_name = "NAMES", help_heading = "TLS")]
    cipher_suites: Option<String>,
}

/// How tokens are issued and passwords are hashed.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct AuthFlags {
    /// Turn authentication on, with the password of the user root in this file
    ///
    /// At each start, before it serves a client, the server adds that user or resets its password.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Authentication")]
    root_password_file: Option<String>,
    /// Auth token type: simple or jwt [default: simple]
    ///
    /// For JSON Web Tokens, use jwt,sign-method=METHOD,priv-key=FILE,pub-key=FILE,ttl=DURATION.
    #[arg(long, value_name = "TOKEN", help_heading = "Authentication")]
    auth_token: Option<String>,
    /// Idle lifetime of a simple token in seconds [default: 300]
    ///
    /// Also accepts a duration, such as 5m.
    #[arg(long, value_name = "SECONDS", help_heading = "Authentication")]
    auth_token_ttl: Option<String>,
    /// bcrypt cost factor for passwords (4 to 31) [default: 10]
    #[arg(long, value_name = "COST", help_heading = "Authentication")]
    bcrypt_cost: Option<String>,
}

/// The certificates of the peer ports.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct PeerTlsFlags {
    /// Certificate for peer connections (PEM)
    ///
    /// Used for both incoming and outgoing connections, unless --peer-client-cert-file is set.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_cert_file: Option<String>,
    /// Private key for --peer-cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_key_file: Option<String>,
    /// Certificate for outgoing peer connections (PEM)
    ///
    /// Defaults to --peer-cert-file.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_client_cert_file: Option<String>,
    /// Private key for --peer-client-cert-file (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_client_key_file: Option<String>,
    /// CA certificates for verifying peers (PEM)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_trusted_ca_file: Option<String>,
    /// Use a self-signed certificate for peers [default: false]
    ///
    /// The certificate is generated and stored in the data directory. Traffic is encrypted, but
    /// peers are not authenticated: any certificate is accepted.
    #[arg(long, boolean(), help_heading = "Peer TLS")]
    peer_auto_tls: Option<String>,
    /// Accepted for etcd compatibility [default: false]
    ///
    /// Has no effect. It requires --peer-trusted-ca-file, which already makes peer certificates
    /// mandatory.
    #[arg(long, boolean(), help_heading = "Peer TLS")]
    peer_client_cert_auth: Option<String>,
    /// Revocation list for peer certificates (PEM or DER)
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Peer TLS")]
    peer_crl_file: Option<String>,
    /// Common names allowed in peer certificates
    ///
    /// A comma-separated list. By default, any common name is allowed.
    #[arg(long, value_name = "NAMES", help_heading = "Peer TLS")]
    peer_cert_allowed_cn: Option<String>,
    /// Host names allowed in peer certificates
    ///
    /// A comma-separated list. A peer certificate must be valid for at least one of them. By
    /// default, any host name is allowed.
    #[arg(long, value_name = "HOSTS", help_heading = "Peer TLS")]
    peer_cert_allowed_hostname: Option<String>,
    /// Skip the peer certificate address check [default: false]
    ///
    /// Accepts a peer from any address, even if its certificate's subject alternative names do not
    /// match that address.
    #[arg(long, boolean(), help_heading = "Peer TLS")]
    peer_skip_client_san_verification: Option<String>,
    /// Rely on the network to protect the peer port [default: false]
    ///
    /// Anyone who is accepted on the peer port can read and write all keys. If clients need
    /// credentials, a peer URL beyond loopback therefore needs https and --peer-trusted-ca-file. Use
    /// this flag instead if a firewall or a proxy lets only the members connect.
    #[arg(long, boolean(), help_heading = "Peer TLS")]
    peer_allow_unauthenticated: Option<String>,
}
