//! Reads PEM files as editors and other systems save them, and explains what is wrong with files
//! that are not PEM.

use super::text::{self, NotText};
use std::io;
use std::path::Path;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject, SectionKind};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// The first byte of every certificate and key in DER format.
const DER_SEQUENCE: u8 = 0x30;

/// What a file should contain.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Content {
    Certificates,
    PrivateKey,
    PublicKey,
}

/// Returns the text of a file without the characters that PEM does not use, such as the no-break
/// spaces of a web page.
pub(crate) fn ascii(file: &[u8]) -> String {
    let mut text = text::decode(file).lossy();
    text.retain(|character| character.is_ascii());
    text
}

/// Returns the certificates in a file, of which there must be at least one.
pub(crate) fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, pem::Error> {
    let certificates =
        CertificateDer::pem_slice_iter(ascii(file).as_bytes()).collect::<Result<Vec<_>, _>>()?;
    if certificates.is_empty() {
        return Err(pem::Error::NoItemsFound);
    }
    Ok(certificates)
}

/// Returns the first private key in a file.
pub(crate) fn private_key(file: &[u8]) -> Result<PrivateKeyDer<'static>, pem::Error> {
    PrivateKeyDer::from_pem_slice(ascii(file).as_bytes())
}

/// Returns the first public key in a file, which may be that of a certificate.
pub(crate) fn public_key(file: &[u8]) -> Option<Vec<u8>> {
    // The parser would skip the section of a PKCS #1 key, so that section gets the usual label.
    let text = ascii(file).replace(" RSA PUBLIC KEY-", " PUBLIC KEY-");
    let mut sections = PemObject::pem_slice_iter(text.as_bytes()).map_while(Result::ok);
    sections.find_map(|(kind, der): (SectionKind, Vec<u8>)| match kind {
        SectionKind::Certificate => key_of(&der.into()),
        SectionKind::PublicKey => Some(der),
        _ => None,
    })
}

/// Returns the public key of a certificate, as a `SubjectPublicKeyInfo` in DER.
fn key_of(certificate: &CertificateDer<'_>) -> Option<Vec<u8>> {
    // webpki parses a certificate of X.509 version 1 only as a trust anchor.
    let anchor = webpki::anchor_from_trusted_cert(certificate).ok()?;
    Some(webpki::spki_for_anchor(&anchor).to_vec())
}

/// Reads a file and checks that it has the expected content.
///
/// # Errors
///
/// Fails if the file cannot be read, or with `InvalidData` and an explanation.
pub(crate) fn read(path: &Path, content: Content) -> io::Result<Vec<u8>> {
    let file = std::fs::read(path)?;
    let is_valid = match content {
        Content::Certificates => certificates(&file).is_ok(),
        Content::PrivateKey => private_key(&file).is_ok(),
        Content::PublicKey => {
            ascii(&file).contains("PUBLIC KEY-----") || certificates(&file).is_ok()
        }
    };
    if !is_valid {
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            explain(&file, content),
        ));
    }
    Ok(file)
}

/// Says why a file does not have the expected content, and how to convert it.
pub(crate) fn explain(file: &[u8], content: Content) -> String {
    let (name, command) = match content {
        Content::Certificates => ("certificate", "x509"),
        Content::PrivateKey => ("private key", "pkey"),
        Content::PublicKey => ("public key", "pkey -pubin"),
    };
    let text = ascii(file);
    if matches!(content, Content::PrivateKey) && text.contains("ENCRYPTED") {
        "the key is encrypted: decrypt it with `openssl pkey -in FILE -out NEW_FILE`".to_owned()
    } else if file.first() == Some(&DER_SEQUENCE) && !text.contains("-----BEGIN") {
        format!(
            "the file is in DER format: convert it to PEM with `openssl {command} -inform DER -in \
             FILE -out NEW_FILE`"
        )
    } else if text.contains("-\0-\0-\0") {
        NotText.to_string()
    } else {
        format!("the file contains no valid {name} in PEM format")
    }
}
