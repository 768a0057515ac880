//! Certificate policies, as in section 6.1 of RFC 5280.
//!
//! etcd asks for no particular policy. So the only question is whether any policy is left at the end
//! of a chain that requires one, and only the last level of the RFC's policy tree is kept.

use super::x509::{ANY_POLICY, Certificate};
use std::collections::HashSet;

/// Returns whether a chain, which leads from a client or server to a trusted CA, meets its own
/// policy constraints. The extensions of the trusted CA do not count.
pub(super) fn are_valid(chain: &[&Certificate<'_>]) -> bool {
    let [leaf, intermediates @ .., _trusted] = chain else {
        return true;
    };

    // The policies that the next certificate may continue.
    let mut expected = HashSet::from([ANY_POLICY]);
    // The number of certificates after which each rule applies: a policy is required, mappings are
    // ignored, and `anyPolicy` is ignored.
    let [
        mut until_required,
        mut until_no_mapping,
        mut until_no_any_policy,
    ] = [chain.len(); 3];
    for certificate in intermediates.iter().rev() {
        let extensions = &certificate.extensions;
        let is_self_issued = certificate.issuer.encoded == certificate.subject.encoded;
        let valid = continued(
            &expected,
            certificate,
            until_no_any_policy > 0 || is_self_issued,
        );

        // A mapping replaces a policy of the issuer with one of the subject. Once mappings are
        // inhibited, the issuer's policy is only removed.
        expected = valid.clone();
        for (from, _) in &extensions.policy_mappings {
            expected.remove(from);
        }
        if until_no_mapping > 0 {
            for (from, to) in &extensions.policy_mappings {
                if [from, to].contains(&&ANY_POLICY) {
                    return false;
                }
                if valid.contains(from) || valid.contains(ANY_POLICY) {
                    expected.insert(*to);
                }
            }
        }

        // A certificate counts unless it is self-issued, and it may lower each number further.
        for (count, limit) in [
            (&mut until_required, extensions.require_explicit_policy),
            (&mut until_no_mapping, extensions.inhibit_policy_mapping),
            (&mut until_no_any_policy, extensions.inhibit_any_policy),
        ] {
            let left = count.saturating_sub(usize::from(!is_self_issued));
            *count = left.min(limit.unwrap_or(left));
        }
    }

    let is_required = until_required <= 1 || leaf.extensions.require_explicit_policy == Some(0);
    !is_required || !continued(&expected, leaf, until_no_any_policy > 0).is_empty()
}

/// Returns the policies that are valid for `certificate`.
fn continued<'a>(
    expected: &HashSet<&'a [u8]>,
    certificate: &Certificate<'a>,
    allows_any: bool,
) -> HashSet<&'a [u8]> {
    let mut valid = HashSet::new();
    for &policy in &certificate.extensions.policies {
        if policy == ANY_POLICY {
            if allows_any {
                valid.extend(expected);
            }
        } else if expected.contains(policy) || expected.contains(ANY_POLICY) {
            valid.insert(policy);
        }
    }
    valid
}
