//! JSON Web Tokens, which this server or any other holder of the key can issue.
//!
//! Only the configured signing method is used. The `alg` header of a token is ignored.

use crate::files::pem;
use crate::mvcc::auth::Caller;
use crate::mvcc::keyspace::clock::now_ms;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    self, EcdsaKeyPair, Ed25519KeyPair, KeyPair, ParsedPublicKey, RsaKeyPair,
};
use aws_lc_rs::{hmac, rsa};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

/// The supported sizes of RSA keys.
const RSA_BITS: std::ops::RangeInclusive<u32> = 2048..=8192;

/// An invalid JWT configuration.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    /// The signing method is not supported.
    #[error(
        "unsupported sign-method: expected HS256, HS384, HS512, RS256, RS384, RS512, PS256, \
         PS384, PS512, ES256, ES384, ES512 or EdDSA"
    )]
    Method,
    /// No key was given for signing or verification.
    #[error("missing JWT key: set priv-key, or pub-key to verify externally issued tokens")]
    NoKey,
    /// The private key is not valid for the signing method.
    #[error("priv-key is not a valid private key for this sign-method")]
    PrivateKey,
    /// The public key is not valid for the signing method.
    #[error("pub-key must be a PEM public key or certificate for this sign-method")]
    PublicKey,
    /// The public key does not match the private key.
    #[error("pub-key does not match priv-key")]
    Mismatch,
}

/// Issues and verifies JSON Web Tokens.
#[derive(Clone)]
pub struct Jwt {
    /// The first part of every token, already in base64.
    header: String,
    key: Arc<Key>,
    ttl: Duration,
    /// The name of the instance that the tokens are valid for.
    instance: Option<String>,
    /// For a tenant, the value of the `keyspace` claim. `None` for any other instance.
    tenant: Option<String>,
}

enum Key {
    Hmac(hmac::Key),
    Pair {
        public: ParsedPublicKey,
        /// `None` if tokens are issued externally.
        private: Option<Private>,
    },
}

enum Private {
    Rsa(rsa::KeyPair, &'static dyn signature::RsaEncoding),
    Ecdsa(EcdsaKeyPair),
    Ed25519(Ed25519KeyPair),
}

impl fmt::Debug for Jwt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Jwt").finish_non_exhaustive()
    }
}

#[derive(Serialize)]
struct Header<'a> {
    alg: &'a str,
    typ: &'a str,
}

/// etcd's claims, plus `instance` and `keyspace`.
#[derive(Serialize, Deserialize)]
struct Claims {
    username: String,
    revision: f64,
    /// The expiry time, in seconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    exp: Option<f64>,
    /// The time before which the token is not valid, in seconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    nbf: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    instance: Option<String>,
    /// Distinguishes a tenant's keyspace from an earlier one with the same name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    keyspace: Option<String>,
}

impl Jwt {
    /// Creates an issuer of tokens that are signed with `method` and expire after `ttl`. Keys are
    /// PEM, except that an HMAC secret is used as is.
    ///
    /// # Errors
    ///
    /// Fails if the method is unsupported, or the keys are missing, invalid or mismatched.
    pub fn new(
        method: &str,
        private: Option<&[u8]>,
        public: Option<&[u8]>,
        ttl: Duration,
    ) -> Result<Self, TokenError> {
        let header = Header {
            alg: method,
            typ: "JWT",
        };
        let header = serde_json::to_vec(&header).map_err(|_| TokenError::Method)?;
        Ok(Self {
            header: URL_SAFE_NO_PAD.encode(header),
            key: Arc::new(build_key(method, private, public)?),
            ttl,
            instance: None,
            tenant: None,
        })
    }

    /// Returns a copy bound to one instance. All instances of a server share the key, but a token
    /// is valid only in its own instance. `tenant` distinguishes a tenant's keyspace from others
    /// with the same name.
    pub fn of_instance(&self, name: &str, tenant: Option<String>) -> Self {
        Self {
            instance: Some(name.to_owned()),
            tenant,
            ..self.clone()
        }
    }

    pub(super) fn can_sign(&self) -> bool {
        !matches!(*self.key, Key::Pair { private: None, .. })
    }

    /// Issues a token for a user. Returns `None` if there is no private key.
    pub fn assign(&self, user: &str, revision: u64) -> Option<String> {
        let claims = Claims {
            username: user.to_owned(),
            revision: revision as f64,
            exp: Some(((now_ms() / 1000) + self.ttl.as_secs() as i64) as f64),
            nbf: None,
            instance: self.instance.clone(),
            keyspace: self.tenant.clone(),
        };

        let claims = URL_SAFE_NO_PAD.encode(serde_json::to_vec(&claims).ok()?);
        let signed = format!("{}.{claims}", self.header);
        let signature = URL_SAFE_NO_PAD.encode(self.key.sign(signed.as_bytes())?);
        Some(format!("{signed}.{signature}"))
    }

    /// Returns the caller that a valid token identifies.
    pub fn caller(&self, token: &str) -> Option<Caller> {
        // A token is `HEADER.CLAIMS.SIGNATURE`, and the signature covers the first two parts.
        let (signed, signature) = token.rsplit_once('.')?;
        let (_, claims) = signed.split_once('.')?;
        let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
        if !self.key.verifies(signed.as_bytes(), &signature) {
            return None;
        }

        let claims: Claims = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).ok()?).ok()?;
        let now = now_ms() as f64 / 1000.0;
        let is_valid_now =
            claims.exp.is_none_or(|exp| now < exp) && claims.nbf.is_none_or(|nbf| nbf <= now);
        let is_for_this_instance = match &claims.instance {
            // External issuers omit the claim, because etcd has only one keyspace. A tenant rejects
            // such a token, since it would be valid for every tenant of the server.
            None => self.tenant.is_none(),
            // External issuers know only the instance name, so `keyspace` is optional.
            claimed_instance => {
                *claimed_instance == self.instance
                    && (claims.keyspace.is_none() || claims.keyspace == self.tenant)
            }
        };
        if !is_valid_now || !is_for_this_instance {
            return None;
        }

        Some(Caller::User {
            name: claims.username.into(),
            revision: claims.revision as u64,
        })
    }
}

impl Key {
    fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        match self {
            Self::Hmac(key) => Some(hmac::sign(key, message).as_ref().to_vec()),
            Self::Pair { private, .. } => match private.as_ref()? {
                Private::Rsa(key_pair, encoding) => {
                    let mut signature = vec![0; key_pair.public_modulus_len()];
                    let signed = key_pair.sign(*encoding, &random, message, &mut signature);
                    signed.ok().map(|()| signature)
                }
                Private::Ecdsa(key_pair) => {
                    let signature = key_pair.sign(&random, message).ok()?;
                    Some(signature.as_ref().to_vec())
                }
                Private::Ed25519(key_pair) => Some(key_pair.sign(message).as_ref().to_vec()),
            },
        }
    }

    fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        match self {
            Self::Hmac(key) => hmac::verify(key, message, signature).is_ok(),
            Self::Pair { public, .. } => public.verify_sig(message, signature).is_ok(),
        }
    }
}

/// Builds the key for a signing method from the contents of the key files.
fn build_key(
    method: &str,
    private: Option<&[u8]>,
    public: Option<&[u8]>,
) -> Result<Key, TokenError> {
    let hmac = |algorithm| {
        let secret = private.filter(|secret| !secret.is_empty());
        let secret = secret.ok_or(TokenError::NoKey)?;
        Ok(Key::Hmac(hmac::Key::new(algorithm, secret)))
    };
    let rsa = |verification, encoding| {
        let parse_private =
            |key: &PrivateKeyDer<'_>| rsa_key(key).map(|key_pair| Private::Rsa(key_pair, encoding));
        asymmetric_key(verification, private, public, parse_private)
    };
    let ecdsa = |verification, algorithm: &'static signature::EcdsaSigningAlgorithm| {
        let parse_private = |key: &PrivateKeyDer<'_>| {
            let key_pair = EcdsaKeyPair::from_private_key_der(algorithm, key.secret_der());
            key_pair.ok().map(Private::Ecdsa)
        };
        asymmetric_key(verification, private, public, parse_private)
    };

    match method {
        "HS256" => hmac(hmac::HMAC_SHA256),
        "HS384" => hmac(hmac::HMAC_SHA384),
        "HS512" => hmac(hmac::HMAC_SHA512),
        "RS256" => rsa(
            &signature::RSA_PKCS1_2048_8192_SHA256,
            &signature::RSA_PKCS1_SHA256,
        ),
        "RS384" => rsa(
            &signature::RSA_PKCS1_2048_8192_SHA384,
            &signature::RSA_PKCS1_SHA384,
        ),
        "RS512" => rsa(
            &signature::RSA_PKCS1_2048_8192_SHA512,
            &signature::RSA_PKCS1_SHA512,
        ),
        "PS256" => rsa(
            &signature::RSA_PSS_2048_8192_SHA256,
            &signature::RSA_PSS_SHA256,
        ),
        "PS384" => rsa(
            &signature::RSA_PSS_2048_8192_SHA384,
            &signature::RSA_PSS_SHA384,
        ),
        "PS512" => rsa(
            &signature::RSA_PSS_2048_8192_SHA512,
            &signature::RSA_PSS_SHA512,
        ),
        "ES256" => ecdsa(
            &signature::ECDSA_P256_SHA256_FIXED,
            &signature::ECDSA_P256_SHA256_FIXED_SIGNING,
        ),
        "ES384" => ecdsa(
            &signature::ECDSA_P384_SHA384_FIXED,
            &signature::ECDSA_P384_SHA384_FIXED_SIGNING,
        ),
        "ES512" => ecdsa(
            &signature::ECDSA_P521_SHA512_FIXED,
            &signature::ECDSA_P521_SHA512_FIXED_SIGNING,
        ),
        "EdDSA" => asymmetric_key(&signature::ED25519, private, public, |key| match key {
            PrivateKeyDer::Pkcs8(der) => {
                let key_pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der.secret_pkcs8_der());
                key_pair.ok().map(Private::Ed25519)
            }
            _ => None,
        }),
        _ => Err(TokenError::Method),
    }
}

/// Builds an asymmetric key from the PEM files of a private key, a public key or both.
///
/// - With only a public key, it verifies tokens but cannot sign any.
/// - With only a private key, the public key is derived from that.
/// - With both, they must match.
fn asymmetric_key(
    verification: &'static dyn signature::VerificationAlgorithm,
    private: Option<&[u8]>,
    public: Option<&[u8]>,
    parse_private: impl FnOnce(&PrivateKeyDer<'_>) -> Option<Private>,
) -> Result<Key, TokenError> {
    let public = public.map(|file| public_key(verification, file).ok_or(TokenError::PublicKey));
    let public = public.transpose()?;
    let Some(private) = private else {
        return Ok(Key::Pair {
            public: public.ok_or(TokenError::NoKey)?,
            private: None,
        });
    };

    let private_der = pem::private_key(private).map_err(|_| TokenError::PrivateKey)?;
    let private = parse_private(&private_der).ok_or(TokenError::PrivateKey)?;
    let derived_public = match &private {
        Private::Rsa(key_pair, _) => ParsedPublicKey::new(verification, key_pair.public_key()),
        Private::Ecdsa(key_pair) => ParsedPublicKey::new(verification, key_pair.public_key()),
        Private::Ed25519(key_pair) => ParsedPublicKey::new(verification, key_pair.public_key()),
    };
    let key = Key::Pair {
        public: public
            .or(derived_public.ok())
            .ok_or(TokenError::PrivateKey)?,
        private: Some(private),
    };

    // A public key has several encodings, so test it instead of comparing it.
    match key.sign(b"test") {
        Some(signature) if key.verifies(b"test", &signature) => Ok(key),
        _ => Err(TokenError::Mismatch),
    }
}

/// Returns the key of the first PEM public key or certificate, if it fits `algorithm`.
fn public_key(
    algorithm: &'static dyn signature::VerificationAlgorithm,
    file: &[u8],
) -> Option<ParsedPublicKey> {
    let der = pem::public_key(file)?;
    // Parsing accepts RSA keys of any size, but they would verify nothing.
    let rsa = rsa::PublicKey::from_der(&der).ok();
    if rsa.is_some_and(|key| !RSA_BITS.contains(&(8 * key.modulus_len() as u32))) {
        return None;
    }
    ParsedPublicKey::new(algorithm, der).ok()
}

fn rsa_key(key: &PrivateKeyDer<'_>) -> Option<RsaKeyPair> {
    match key {
        PrivateKeyDer::Pkcs1(der) => RsaKeyPair::from_der(der.secret_pkcs1_der()).ok(),
        PrivateKeyDer::Pkcs8(der) => RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).ok(),
        _ => None,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
