//! The harness for certificate chains.

use crate::net::tls::fuzzing;

/// Verifies a chain whose last certificate is the trusted one. Each certificate follows its length
/// in two bytes.
pub fn certificate_chain(mut input: &[u8]) -> bool {
    let mut chain = Vec::new();
    while let Some((length, rest)) = input.split_first_chunk() {
        let length = usize::from(u16::from_be_bytes(*length)).min(rest.len());
        chain.push(&rest[..length]);
        input = &rest[length..];
    }
    fuzzing::verify(&chain)
}

/// Returns a chain with every extension that is parsed, and its first certificate alone.
pub(super) fn certificate_chain_seeds() -> Vec<Vec<u8>> {
    let chain = crate::files::pem::certificates(include_bytes!("testdata/chain.pem"));
    let chain = chain.expect("the file is valid");
    let frame = |der: &[u8]| [&(der.len() as u16).to_be_bytes(), der].concat();
    let framed = Vec::from_iter(chain.iter().map(|der| frame(der)));
    vec![framed.concat(), framed[0].repeat(2)]
}
