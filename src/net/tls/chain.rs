//! Verifies certificate chains by Go's rules, so that kvtool accepts no chain that etcd rejects.
//!
//! rustls's verifier is not used. It follows the rules of the public web, which reject forms that
//! private CAs issue, and it does not check the trusted certificate itself. See ADR 44.
//!
//! A *chain* begins with the other side's own certificate, the *leaf*, continues with the issuer of
//! each certificate, and ends with a trusted one, a *root*. Several certificates may have the name
//! of an issuer, so `Search` tries each of them, depth first, and one valid chain is enough.

use super::errors::{date, refusal};
use super::issuer::key_of;
use super::policies;
use super::x509::{Certificate, Role};
use crate::mvcc::tenant::owner::CaKey;
use std::time::Duration;
use tokio_rustls::rustls::crypto::WebPkiSupportedAlgorithms;
use tokio_rustls::rustls::pki_types::{
    CertificateDer, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
use tokio_rustls::rustls::{CertificateError, Error};
use webpki::RawPublicKeyEntity;

/// Maximum number of issuers tried for one certificate, as in Go. It limits the work that a client
/// can cause.
const ISSUERS_MAX: usize = 100;
/// Maximum number of characters of a subject in an error message.
const SUBJECT_CHARS_MAX: usize = 200;

const REISSUE: &str = "Issue a new certificate (from another CA, if this one belongs to a CA), for \
    example with `openssl req -new -newkey rsa:3072 -nodes -keyout new.key -subj /CN=NAME -addext \
    subjectAltName=DNS:HOST | openssl x509 -req -copy_extensions copy -sha256 -days 365 -CA ca.crt \
    -CAkey ca.key -out new.crt`";

fn rejected(certificate: &Certificate<'_>, cause: &str) -> Error {
    let subject = certificate.subject.label();
    let subject: String = subject.chars().take(SUBJECT_CHARS_MAX).collect();
    refusal(format!(
        "the certificate of {subject:?} is not accepted because {cause}. {REISSUE}"
    ))
}

/// Parses a certificate. The error names the part that is malformed.
pub(super) fn parse(der: &[u8]) -> Result<Certificate<'_>, Error> {
    Certificate::parse(der).map_err(|cause| {
        refusal(format!(
            "a certificate is not accepted because {cause}. {REISSUE}"
        ))
    })
}

/// Verifies a signature by the key of `signer`, with whichever of `algorithms` fits that key.
pub(super) fn verify_signature<'a>(
    signer: &Certificate<'_>,
    algorithms: impl IntoIterator<Item = &'a &'static dyn SignatureVerificationAlgorithm>,
    message: &[u8],
    signature: &[u8],
) -> Result<(), Error> {
    let key = SubjectPublicKeyInfoDer::from(signer.key.encoded);
    let key = RawPublicKeyEntity::try_from(&key).map_err(|_| CertificateError::BadEncoding)?;
    let mut algorithms = algorithms.into_iter();
    if algorithms.any(|algorithm| key.verify_signature(*algorithm, message, signature).is_ok()) {
        return Ok(());
    }
    Err(CertificateError::BadSignature.into())
}

/// The trusted certificates.
#[derive(Debug)]
pub(super) struct Roots(Vec<Root>);

#[derive(Debug)]
struct Root {
    subject: Vec<u8>,
    key: CaKey,
    der: CertificateDer<'static>,
}

impl Roots {
    /// Returns the certificates that can be parsed, and the error of the first that cannot.
    pub(super) fn new(certificates: Vec<CertificateDer<'static>>) -> (Self, Option<String>) {
        let mut roots = Vec::new();
        let mut problem = None;
        for (number, der) in (1..).zip(certificates) {
            let parsed = Certificate::parse(&der);
            match parsed.map(|parsed| (parsed.subject.encoded.to_vec(), key_of(&parsed))) {
                Ok((subject, key)) => roots.push(Root { subject, key, der }),
                Err(cause) => {
                    problem.get_or_insert(format!("certificate {number} is invalid: {cause}"));
                }
            }
        }
        (Self(roots), problem)
    }

    /// Returns the encoded subjects.
    pub(super) fn subjects(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(|root| &root.subject[..])
    }

    /// Returns the keys, in the order of the file.
    pub(super) fn keys(&self) -> impl Iterator<Item = CaKey> {
        self.0.iter().map(|root| root.key)
    }

    /// Succeeds if the first certificate of `presented` is trusted itself, or has a valid chain to a
    /// trusted one through any of the others. Returns the keys of the CAs in all such chains.
    pub(super) fn verify(
        &self,
        presented: &[Certificate<'_>],
        role: Role,
        now: UnixTime,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Result<Vec<CaKey>, Error> {
        let [leaf, intermediates @ ..] = presented else {
            return Err(Error::NoCertificatesPresented);
        };
        if let Some(large) = intermediates
            .iter()
            .find(|certificate| certificate.key.is_oversized())
        {
            return Err(rejected(large, &large.key.problem().unwrap_or_default()));
        }

        let now = seconds(now);
        check_leaf_validity(leaf, now)?;
        check_form(leaf)?;
        // A certificate that is trusted itself needs no issuer.
        if self.0.iter().any(|root| *root.der == *leaf.encoded) {
            return check_chain(&[leaf], role).map(|()| vec![key_of(leaf)]);
        }

        let is_named_as_issuer = |root: &&Root| {
            presented
                .iter()
                .any(|child| child.issuer.encoded == root.subject)
        };
        let roots = self
            .0
            .iter()
            .filter(is_named_as_issuer)
            .map(|root| parse(&root.der));
        let mut search = Search {
            role,
            now,
            algorithms,
            roots: &roots.collect::<Result<Vec<_>, _>>()?,
            intermediates,
            tried: 0,
            cas: Vec::new(),
        };

        let found = search.extend(&mut vec![leaf]);
        // Reject the leaf if the search exceeded the limit, even if it found a valid chain. Go
        // tries the issuers in another order, so etcd might give up before it finds that chain.
        if search.tried > ISSUERS_MAX {
            let cause = format!("it has more than {ISSUERS_MAX} possible issuers");
            return Err(rejected(leaf, &cause));
        }
        found.map(|()| search.cas)
    }

    /// Adds to `keys` the trusted CAs that have signed their certificates, and those above them.
    pub(super) fn with_cas_above(
        &self,
        mut keys: Vec<CaKey>,
        now: UnixTime,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Vec<CaKey> {
        let search = Search {
            role: Role::Client,
            now: seconds(now),
            algorithms,
            roots: &[],
            intermediates: &[],
            tried: 0,
            cas: Vec::new(),
        };

        let mut unvisited = keys.clone();
        while let Some(key) = unvisited.pop() {
            let with_key = self.0.iter().filter(|root| root.key == key);
            let children = with_key.filter_map(|root| parse(&root.der).ok());
            // A root names itself as its issuer, and many other roots may have the same name.
            for child in children.filter(|child| child.issuer.encoded != child.subject.encoded) {
                for root in &self.0 {
                    if root.subject == child.issuer.encoded
                        && !keys.contains(&root.key)
                        && let Ok(issuer) = parse(&root.der)
                        && search.check_issuer(&[&child], &issuer, true).is_ok()
                    {
                        keys.push(root.key);
                        unvisited.push(root.key);
                    }
                }
            }
        }
        keys
    }
}

/// The search for the chains from one certificate to the trusted ones.
struct Search<'a> {
    role: Role,
    now: i64,
    algorithms: &'a WebPkiSupportedAlgorithms,
    roots: &'a [Certificate<'a>],
    intermediates: &'a [Certificate<'a>],
    /// The number of issuers tried on all branches.
    tried: usize,
    /// The keys of the CAs in the valid chains.
    cas: Vec<CaKey>,
}

impl<'a> Search<'a> {
    /// Tries every issuer of the last certificate of `chain`, and succeeds if one leads to a valid
    /// chain. Otherwise it returns the most specific error.
    fn extend(&mut self, chain: &mut Vec<&'a Certificate<'a>>) -> Result<(), Error> {
        let child = chain[chain.len() - 1];
        let roots = self.roots.iter().map(|root| (root, true));
        let issuers = roots.chain(self.intermediates.iter().map(|issuer| (issuer, false)));
        let mut result = Err(CertificateError::UnknownIssuer.into());
        for (issuer, is_root) in issuers {
            if issuer.subject.encoded != child.issuer.encoded {
                continue;
            }
            self.tried += 1;
            let is_loop = || chain.iter().any(|link| is_same_subject(link, issuer));
            if self.tried > ISSUERS_MAX || is_loop() {
                continue;
            }

            let branch = self.check_issuer(chain, issuer, is_root).and_then(|()| {
                chain.push(issuer);
                let found = if is_root {
                    check_chain(chain, self.role).map(|()| self.add_cas(&chain[1..]))
                } else {
                    self.extend(chain)
                };
                chain.pop();
                found
            });
            if rank(&branch) > rank(&result) {
                result = branch;
            }
        }
        result
    }

    fn add_cas(&mut self, issuers: &[&Certificate<'_>]) {
        for key in issuers.iter().map(|issuer| key_of(issuer)) {
            if !self.cas.contains(&key) {
                self.cas.push(key);
            }
        }
    }

    /// Checks that `issuer` has signed the last certificate of `chain`, and was allowed to.
    fn check_issuer(
        &self,
        chain: &[&Certificate<'_>],
        issuer: &Certificate<'_>,
        is_root: bool,
    ) -> Result<(), Error> {
        check_key(issuer)?;
        self.check_signature(chain[chain.len() - 1], issuer)?;
        check_form(issuer)?;

        let extensions = &issuer.extensions;
        // A certificate before version 3 has no extensions, so it cannot say that it is a CA. It
        // counts as one only if the operator has put it among the trusted certificates.
        let is_ca = extensions.is_ca.unwrap_or(is_root && !issuer.is_version_3);
        // The path length constraint limits the CAs below the issuer, so the leaf does not count.
        let cas_below = chain.len() - 1;
        let cause = if self.now < issuer.not_before {
            format!("it is not valid before {}", date(unix(issuer.not_before)))
        } else if self.now > issuer.not_after {
            format!("it expired at {}", date(unix(issuer.not_after)))
        } else if !is_ca || !extensions.allows_signing() {
            "it is named as an issuer but may not sign certificates".to_owned()
        } else if extensions
            .path_length
            .is_some_and(|length| cas_below > length)
        {
            "the chain below it is longer than its path length constraint allows".to_owned()
        } else {
            return Ok(());
        };
        Err(rejected(issuer, &cause))
    }

    fn check_signature(
        &self,
        child: &Certificate<'_>,
        issuer: &Certificate<'_>,
    ) -> Result<(), Error> {
        let algorithms = self.algorithms.all.iter();
        let matching = algorithms
            .filter(|algorithm| *algorithm.signature_alg_id() == *child.signature_algorithm);
        if matching.clone().next().is_none() {
            let cause = "its signature algorithm is weak, like SHA-1, or unsupported";
            return Err(rejected(child, cause));
        }
        verify_signature(issuer, matching, child.signed, child.signature)
    }
}

/// Ranks the results of the branches of a search, of which the highest is returned. A wrong
/// signature ranks below other errors: several CAs may have one name, so it often means only that
/// another one is the issuer. That the real issuer has expired would be the more useful error.
fn rank(result: &Result<(), Error>) -> u8 {
    match result {
        Err(Error::InvalidCertificate(CertificateError::UnknownIssuer)) => 0,
        Err(Error::InvalidCertificate(CertificateError::BadSignature)) => 1,
        Err(_) => 2,
        Ok(()) => 3,
    }
}

/// Returns whether a chain with both certificates would have a loop.
fn is_same_subject(one: &Certificate<'_>, other: &Certificate<'_>) -> bool {
    one.subject.encoded == other.subject.encoded
        && one.key.encoded == other.key.encoded
        && one.extensions.names.encoded == other.extensions.names.encoded
}

/// Checks that the leaf is valid at `now`. Unlike the other checks, this returns rustls's own
/// errors, so that rustls sends the alert `certificate_expired` to the other side.
fn check_leaf_validity(leaf: &Certificate<'_>, now: i64) -> Result<(), Error> {
    let time = unix(now);
    let not_before = unix(leaf.not_before);
    let not_after = unix(leaf.not_after);

    if now < leaf.not_before {
        return Err(CertificateError::NotValidYetContext { time, not_before }.into());
    }
    if now > leaf.not_after {
        return Err(CertificateError::ExpiredContext { time, not_after }.into());
    }
    Ok(())
}

fn seconds(time: UnixTime) -> i64 {
    i64::try_from(time.as_secs()).unwrap_or(i64::MAX)
}

fn unix(seconds: i64) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_secs(u64::try_from(seconds).unwrap_or(0)))
}

/// Rejects an unsupported key, which would otherwise look like a wrong signature.
fn check_key(certificate: &Certificate<'_>) -> Result<(), Error> {
    match certificate.key.problem() {
        Some(cause) => Err(rejected(certificate, &cause)),
        None => Ok(()),
    }
}

/// Applies the rules for every certificate that do not depend on the others.
fn check_form(certificate: &Certificate<'_>) -> Result<(), Error> {
    if let Some(oid) = &certificate.extensions.unknown_critical {
        let cause = format!("it has the unknown critical extension {oid}");
        return Err(rejected(certificate, &cause));
    }
    check_key(certificate)
}

/// Applies the rules for a complete chain, which ends with a trusted certificate.
pub(super) fn check_chain(chain: &[&Certificate<'_>], role: Role) -> Result<(), Error> {
    for (position, certificate) in chain.iter().enumerate() {
        if !certificate.extensions.allows_role(role) {
            let cause = match role {
                Role::Client => "its extended key usage lacks clientAuth",
                Role::Server => "its extended key usage lacks serverAuth",
            };
            return Err(rejected(certificate, cause));
        }

        for issuer in &chain[position + 1..] {
            let constraints = &issuer.extensions.name_constraints;
            if let Some(name) = constraints.violation(&certificate.extensions.names) {
                let issuer = issuer.subject.label();
                let cause = format!("the name constraints of {issuer:?} do not allow {name}");
                return Err(rejected(certificate, &cause));
            }
        }
    }

    if !policies::are_valid(chain) {
        let cause = "its chain does not meet its own policy constraints";
        return Err(rejected(chain[0], cause));
    }
    Ok(())
}
