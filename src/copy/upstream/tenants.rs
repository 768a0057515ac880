//! The instances of a source that has tenants, and their record beside snapshots and archives.

use super::origin::Origin;
use super::snapshot::corrupt;
use crate::client::Client;
use crate::client::tenant::explain;
use crate::error::UsageError;
use crate::files::text;
use crate::mvcc::tenant::catalog::{Details, Entry, STALE_LIST_HEADER};
use crate::mvcc::tenant::owner::{self, CaKey};
use crate::mvcc::tenant::replace::original_of;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::pb::kvtool::admin::v1::{
    ListTenantsRequest, ListTenantsResponse, Tenant, TenantSettings,
};
use crate::pb::kvtool::control::v1::Allowance;
use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use tonic::{Code, Request, Status};

/// The name of the [`Manifest`], and of the folder beside it that has the snapshots or archives.
pub(crate) const MANIFEST: &str = "tenants.json";
pub(crate) const FOLDER: &str = "tenants";
/// The limit on a manifest, which holds about 300,000 instances.
pub(crate) const MANIFEST_BYTES_MAX: u64 = 64 << 20;
const FORMAT: u32 = 1;
/// A longer file name ends in a hash instead. File systems allow 255 bytes, with all extensions.
const FILE_NAME_BYTES_MAX: usize = 200;
/// The number of instances that a message names.
const NAMED_MAX: usize = 5;

/// What is needed to create the instances again, apart from their data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    format: u32,
    /// The cluster ID of the source's own instance.
    pub(crate) cluster: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) origin: Option<Origin>,
    /// The cluster's record of its `--instance-from`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tenancy: Option<String>,
    pub(crate) tenants: BTreeMap<String, Recorded>,
    /// The instances that are not among `tenants`, because they wait for a restore or a migration.
    #[serde(skip)]
    pub(crate) reserved: Vec<String>,
}

/// What a manifest records about one instance. A limit is `None` if each server's flag applies, and
/// 0 if the instance is unlimited.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Recorded {
    size_bytes: Option<u64>,
    requests_per_second: Option<u64>,
    write_bytes_per_second: Option<u64>,
    is_suspended: bool,
    pub(crate) is_own: bool,
    /// When a backup noticed that the instance was gone, in Unix milliseconds.
    pub(crate) deleted_ms: Option<i64>,
    /// A time up to which the instance had never existed, if a backup knows one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    absent_ms: Option<i64>,
    /// The CAs that the tenant belongs to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    owner: Vec<CaKey>,
    /// The earlier owners of the name, oldest first. Their keys are in the same archive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    former_owners: Vec<FormerOwner>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct FormerOwner {
    owner: Vec<CaKey>,
    /// When a backup noticed that the instance was gone or had another owner.
    until_ms: i64,
}

impl Recorded {
    fn of(tenant: &Tenant) -> Self {
        let settings = tenant.settings.clone().unwrap_or_default();
        let overrides = settings.overrides.unwrap_or_default();
        Self {
            size_bytes: overrides.size_bytes,
            requests_per_second: overrides.requests_per_second,
            write_bytes_per_second: overrides.write_bytes_per_second,
            is_suspended: settings.is_suspended,
            is_own: tenant.is_own,
            deleted_ms: None,
            absent_ms: None,
            owner: owner::decode(&settings.owner),
            former_owners: Vec::new(),
        }
    }

    /// Returns the record with the owner that the instance had at `time_ms`.
    pub(crate) fn at(&self, time_ms: i64) -> Self {
        let mut former_owners = self.former_owners.iter();
        let former = former_owners.find(|former| time_ms <= former.until_ms);
        Self {
            owner: former.map_or(&self.owner, |former| &former.owner).clone(),
            former_owners: Vec::new(),
            ..self.clone()
        }
    }

    /// Takes over what only the `old` record of the same name knows.
    #[cfg(feature = "backup")]
    fn continue_from(&mut self, old: &Self, now_ms: i64) {
        self.absent_ms = old.absent_ms;
        self.former_owners.clone_from(&old.former_owners);

        // The archive still has the old owner's keys, also if no client has claimed the name again.
        if self.owner.is_empty() {
            self.owner.clone_from(&old.owner);
        }
        if self.owner != old.owner && !old.owner.is_empty() {
            self.former_owners.push(FormerOwner {
                owner: old.owner.clone(),
                until_ms: old.deleted_ms.unwrap_or(now_ms),
            });
        }
    }

    /// Returns whether the instance was created after `time_ms`.
    pub(crate) fn is_later_than(&self, time_ms: i64) -> bool {
        self.absent_ms.is_some_and(|at| time_ms <= at)
    }

    pub(crate) fn settings(&self) -> TenantSettings {
        TenantSettings {
            overrides: Some(Allowance {
                size_bytes: self.size_bytes,
                requests_per_second: self.requests_per_second,
                write_bytes_per_second: self.write_bytes_per_second,
            }),
            is_suspended: self.is_suspended,
            owner: owner::encode(&self.owner),
        }
    }
}

impl Manifest {
    pub(crate) fn of(listed: &ListTenantsResponse) -> Self {
        let record = |tenant: &Tenant| (tenant.name().to_owned(), Recorded::of(tenant));
        Self {
            format: FORMAT,
            cluster: listed.cluster_id,
            origin: None,
            tenancy: listed.tenancy.clone(),
            tenants: listed.tenants.iter().map(record).collect(),
            reserved: Vec::new(),
        }
    }

    /// Describes the instances in the store of a stopped server, whose own instance is `own`.
    pub(crate) fn of_stored(instances: Vec<Details>, own: &str) -> Self {
        let mut manifest = Self::of(&ListTenantsResponse::default());
        for details in instances {
            let Entry {
                name, overrides, ..
            } = details.entry;
            if original_of(&name).is_some() {
                continue;
            }
            if details.version.is_empty() {
                manifest.reserved.push(name);
                continue;
            }

            let recorded = Recorded {
                size_bytes: overrides.size_bytes,
                requests_per_second: overrides.requests_per_second,
                write_bytes_per_second: overrides.write_bytes_per_second,
                is_suspended: details.suspension.is_some(),
                is_own: name == own,
                owner: details.owner,
                ..Recorded::default()
            };
            manifest.tenants.insert(name, recorded);
        }
        manifest
    }

    /// Fails if a command for all tenants has had to leave some out.
    pub(crate) fn check_complete(&self) -> Result<()> {
        refuse_reserved(&self.reserved)
    }

    /// Keeps the instances that existed at `time_ms`, and names the others. Fails if no tenant is
    /// left, as after a backup of a cluster that has lost its data.
    pub(crate) fn at(mut self, time_ms: i64) -> Result<Self> {
        let mut later = Vec::new();
        let mut deleted = Vec::new();
        self.tenants.retain(|name, recorded| {
            if recorded.is_later_than(time_ms) {
                later.push(name.clone());
                return false;
            }
            if recorded.deleted_ms.take().is_some_and(|at| at <= time_ms) {
                deleted.push(name.clone());
                return false;
            }
            *recorded = recorded.at(time_ms);
            true
        });

        if !later.is_empty() {
            progress::warn(format_args!(
                "the instances {} are left out, because they were created later",
                some_of(&later)
            ));
        }
        if !deleted.is_empty() {
            progress::warn(format_args!(
                "the deleted instances {} are left out: an earlier time has them",
                some_of(&deleted)
            ));
        }
        ensure!(
            self.tenants.values().any(|recorded| !recorded.is_own),
            UsageError::new("the source has no tenant to restore")
        );
        Ok(self)
    }

    /// Adds the creation and deletion times that follow from a comparison with the `old` manifest,
    /// which was still right at `old_ms`.
    ///
    /// An instance that only this manifest has was created after `old_ms`. One that only the old
    /// manifest has is marked as deleted at `now_ms`, unless it is `reserved`. Such an instance is
    /// missing from the list only because it waits for a restore.
    #[cfg(feature = "backup")]
    pub(crate) fn continue_from(
        &mut self,
        old: &Self,
        reserved: &[String],
        old_ms: i64,
        now_ms: i64,
    ) {
        for (name, recorded) in &mut self.tenants {
            match old.tenants.get(name) {
                Some(known) => recorded.continue_from(known, now_ms),
                None => recorded.absent_ms = Some(old_ms),
            }
        }

        // The archive of a deleted instance stays, and so do its limits.
        for (name, recorded) in &old.tenants {
            let mut kept = recorded.clone();
            if kept.deleted_ms.is_none() && !reserved.contains(name) {
                kept.deleted_ms = Some(now_ms);
            }
            self.tenants.entry(name.clone()).or_insert(kept);
        }
    }

    /// Reads the manifest in a directory of snapshots.
    pub(crate) fn read(directory: &Path) -> Result<Self> {
        let path = directory.join(MANIFEST);
        let mut bytes = Vec::new();
        let read = |file: File| file.take(MANIFEST_BYTES_MAX).read_to_end(&mut bytes);
        let failed = |error| UsageError::new(format!("cannot read {}: {error}", path.display()));
        File::open(&path).and_then(read).map_err(failed)?;
        Self::decode(&bytes)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        // The format is read by itself first, because a later one may not parse as a manifest.
        #[derive(Deserialize)]
        struct Front {
            format: u32,
        }

        let text = text::decode(bytes).strict();
        let text = text.map_err(|error| corrupt(&format!("{MANIFEST} is malformed: {error}")))?;
        let malformed = |error| corrupt(&format!("{MANIFEST} is malformed: {error}"));
        let Front { format } = serde_json::from_str(&text).map_err(malformed)?;
        ensure!(
            format <= FORMAT,
            UsageError::new(format!(
                "{MANIFEST} has the format {format}: upgrade kvtool"
            ))
        );
        Ok(serde_json::from_str(&text).map_err(malformed)?)
    }

    pub(crate) fn encode(&self) -> Result<String> {
        Ok(serde_json::to_string_pretty(self)? + "\n")
    }
}

/// Returns the path of an instance's archive, or of its snapshot without `.db`.
pub(crate) fn path_of(name: &str) -> String {
    format!("{FOLDER}/{}", file_name_of(name))
}

/// Returns the path of the snapshot of the instance `name` in `directory`, which may be a URL.
pub(crate) fn snapshot_of(directory: &Path, name: &str) -> PathBuf {
    directory.join(path_of(name) + ".db")
}

/// Returns the file name for a name that can hold any text. Each unusual byte becomes `_` and two
/// hexadecimal digits, so `a/b` becomes `a_2fb`.
pub(crate) fn file_name_of(name: &str) -> String {
    let escaped = name.bytes().enumerate().map(|(index, byte)| {
        let is_inner_dot = byte == b'.' && index > 0;
        if byte.is_ascii_alphanumeric() || byte == b'-' || is_inner_dot {
            char::from(byte).to_string()
        } else {
            format!("_{byte:02x}")
        }
    });

    let mut escaped = String::from_iter(escaped);
    if escaped.len() > FILE_NAME_BYTES_MAX {
        // Leave space for two underscores and the 32 digits of the hash.
        escaped.truncate(FILE_NAME_BYTES_MAX - 34);
        escaped.push_str("__");
        let hash = digest(&SHA256, name.as_bytes());
        escaped.push_str(&hex::encode(&hash.as_ref()[..16]));
    }
    escaped
}

/// Lists the instances of a source, without those that a restore has not finished.
pub(crate) async fn list(client: &Client) -> Result<ListTenantsResponse> {
    let (listed, _reserved) = list_with_reserved(client).await?;
    Ok(listed)
}

/// Like [`list`], but also returns the names of the instances that wait for a restore.
pub(crate) async fn list_with_reserved(
    client: &Client,
) -> Result<(ListTenantsResponse, Vec<String>)> {
    without_reserved(client.tenants(false).await)
}

/// Returns the manifest of a source. A member without a quorum gives its own copy, which may lack
/// new instances, but then its snapshots count as outdated too.
pub(crate) async fn list_available(client: &Client) -> Result<Manifest> {
    let mut listed = client.tenants(false).await;
    if listed
        .as_ref()
        .is_err_and(|status| status.code() == Code::Unavailable)
    {
        let mut request = Request::new(ListTenantsRequest::default());
        request
            .metadata_mut()
            .insert(STALE_LIST_HEADER, 1_u32.into());
        listed = client.list_tenants(request).await;
    }

    let (listed, reserved) = without_reserved(listed)?;
    Ok(Manifest {
        reserved,
        ..Manifest::of(&listed)
    })
}

/// Fails if there are `reserved` instances, which no command for all tenants can cover.
pub(crate) fn refuse_reserved(reserved: &[String]) -> Result<()> {
    ensure!(
        reserved.is_empty(),
        "the instances {} are left out, because they wait for a restore or a migration: finish \
         that, or use `kvtool instance resume` or `kvtool instance delete`",
        some_of(reserved)
    );
    Ok(())
}

/// Splits off the names of the instances that wait for a restore, and omits those that a restore
/// has not finished.
fn without_reserved(
    listed: Result<ListTenantsResponse, Status>,
) -> Result<(ListTenantsResponse, Vec<String>)> {
    let mut listed = listed
        .map_err(explain)
        .context("cannot list the instances")?;
    listed
        .tenants
        .retain(|tenant| original_of(tenant.name()).is_none());
    let reserved = listed
        .tenants
        .extract_if(.., |tenant| tenant.version.is_empty());
    let reserved = reserved.map(|tenant| tenant.name().to_owned()).collect();
    Ok((listed, reserved))
}

/// Lists the first few `names` for a message, such as "a, b, c, d, e and 3 more".
pub(crate) fn some_of(names: &[impl AsRef<str>]) -> String {
    let shown = names.iter().take(NAMED_MAX);
    let shown = shown.map(|name| printable(name.as_ref().as_bytes(), NAME_CHARS_MAX));
    let shown = Vec::from_iter(shown).join(", ");
    match names.len().saturating_sub(NAMED_MAX) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_inside_the_folder_and_apart() {
        let names = ["team-a.example", "..", "spiffe://x", "a_2fb", "a/b"];
        let expected = [
            "team-a.example",
            "_2e.",
            "spiffe_3a_2f_2fx",
            "a_5f2fb",
            "a_2fb",
        ];
        assert_eq!(
            names.map(path_of),
            expected.map(|it| format!("tenants/{it}"))
        );
        let [one, other] = ["a", "b"].map(|last| path_of(&("é".repeat(100) + last)));
        assert!(one != other && one.len() < 220, "{one}");
    }
}
