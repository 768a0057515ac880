//! The etcd version a server reports.

use crate::pb::etcdserverpb::DowngradeInfo;
use std::fmt;
use std::str::FromStr;

/// An etcd release, `major.minor.patch`. Clients use it to decide which features are available.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct EtcdVersion {
    major: u32,
    minor: u32,
    patch: u32,
}

impl EtcdVersion {
    /// The version whose format all servers of a cluster understand: the minor release.
    ///
    /// etcd reports it as the cluster version and as the storage version.
    pub fn cluster(self) -> Self {
        Self { patch: 0, ..self }
    }

    /// Returns the storage version to write to a snapshot file. It is capped at 3.6, since the
    /// format has not changed since then.
    pub fn storage(self) -> Self {
        self.min(Self {
            major: 3,
            minor: 6,
            patch: 0,
        })
    }

    /// Returns whether this release reports a storage version, as etcd does from 3.6 on.
    pub(crate) fn reports_storage(self) -> bool {
        (self.major, self.minor) >= (3, 6)
    }

    /// Returns the cluster version, which is the target version while a downgrade is in progress.
    pub fn cluster_during(self, downgrade: &DowngradeInfo) -> Self {
        Self::of_cluster(&downgrade.target_version).unwrap_or(self.cluster())
    }

    /// Parses a cluster version, with or without a patch number.
    pub fn of_cluster(text: &str) -> Option<Self> {
        // Pre-release and build suffixes do not affect the cluster version.
        let numbers = text.split(['-', '+']).next().unwrap_or_default();
        let version = numbers.parse().or_else(|_| format!("{numbers}.0").parse());
        version.ok().map(Self::cluster)
    }

    /// Returns the cluster version of the previous minor release.
    pub fn minor_release_before(self) -> Option<Self> {
        let minor = self.minor.checked_sub(1)?;
        Some(Self { minor, ..self }.cluster())
    }

    /// Returns `major.minor`, as used in etcd's metrics.
    pub fn minor_release(self) -> String {
        format!("{}.{}", self.major, self.minor)
    }
}

impl fmt::Display for EtcdVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

/// The text is not a version of the form `3.7.1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid version: expected major.minor.patch, such as 3.7.1")]
pub struct InvalidVersion;

impl FromStr for EtcdVersion {
    type Err = InvalidVersion;

    fn from_str(text: &str) -> Result<Self, InvalidVersion> {
        let mut parts = text.split('.').map(|part| {
            // `parse` alone would accept a sign.
            if !part.bytes().all(|byte| byte.is_ascii_digit()) {
                return None;
            }
            part.parse::<u32>().ok()
        });
        match (parts.next(), parts.next(), parts.next(), parts.next()) {
            (Some(Some(major)), Some(Some(minor)), Some(Some(patch)), None) => Ok(Self {
                major,
                minor,
                patch,
            }),
            _ => Err(InvalidVersion),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn version_parses_and_formats() {
        let version: EtcdVersion = "3.7.1".parse().unwrap();
        assert_eq!(version.to_string(), "3.7.1");
        assert_eq!(version.cluster().to_string(), "3.7.0");
        assert_eq!(version.minor_release(), "3.7");
        let before = version.minor_release_before().unwrap();
        assert_eq!(before.to_string(), "3.6.0");
        for text in ["3.6", "3.6.0", "3.6.5", "3.6.0-rc.1"] {
            assert_eq!(EtcdVersion::of_cluster(text), Some(before), "{text}");
        }
        for text in ["", "3", "v3.6", "3.6.x"] {
            assert_eq!(EtcdVersion::of_cluster(text), None, "{text}");
        }
    }

    #[test]
    fn malformed_versions_are_rejected() {
        for text in [
            "", "3", "3.7", "3.7.", "3.7.1.0", "v3.7.1", "3.7.x", "3.+7.1", "3.7.-1",
        ] {
            assert_eq!(text.parse::<EtcdVersion>(), Err(InvalidVersion), "{text}");
        }
    }
}
