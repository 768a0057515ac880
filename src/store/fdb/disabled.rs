//! The FoundationDB store in a build without the feature `foundationdb`.
//!
//! [`Fdb::open`] always fails, so no value of these types exists. They have the methods that other
//! modules call, so that those modules need no conditional compilation.

mod options;

use super::contact::Contact;
use super::disk_cache::DiskCache;
use super::space::Space;
use super::{
    ApplyError, Batch, Consistency, Direction, Leadership, Limits, Op, Packing, Page, PageLimit,
    StoreError, Usage,
};
use crate::pb::kvtool::admin::v1::FoundationDbStatus;
use bytes::Bytes;
use futures_util::future::BoxFuture;
pub(super) use options::LIMITS;
pub(crate) use options::Probed;
pub use options::{Options, Tls};
use std::sync::Arc;
use tokio::sync::watch;

/// A store in FoundationDB, which this build cannot open.
#[derive(Clone)]
pub struct Fdb(!);

/// A snapshot of an [`Fdb`].
#[derive(Clone)]
pub struct FdbView(!);

/// Does nothing, because this build has no client library to stop.
pub fn shut_down() {}

/// Returns the error for any attempt to use FoundationDB.
pub(crate) fn unsupported() -> StoreError {
    StoreError::Fatal(
        "this build of kvtool has no FoundationDB support: build it with the Cargo feature \
         `foundationdb`"
            .into(),
    )
}

impl Fdb {
    /// Reports that this build cannot use FoundationDB.
    ///
    /// # Errors
    ///
    /// Always fails, with an error that names the missing feature.
    pub async fn open(_: &Options) -> Result<Self, StoreError> {
        Err(unsupported())
    }

    pub(super) fn contact(&self) -> &Contact {
        match self.0 {}
    }

    pub(super) fn space(&self) -> &Space {
        match self.0 {}
    }

    pub(crate) fn report_load(&self) {
        match self.0 {}
    }

    pub(crate) fn set_datacenter(&self, _: &str) -> Result<(), StoreError> {
        match self.0 {}
    }

    pub(crate) async fn probe(&self, _: &[u8]) -> Probed {
        match self.0 {}
    }

    pub(super) fn begin_use(&self, _: &Bytes) {
        match self.0 {}
    }

    pub(super) fn use_disk_cache(&self, _: &Arc<DiskCache>) {
        match self.0 {}
    }

    pub(crate) async fn view(&self, _: Consistency) -> Result<FdbView, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn view_and_get(
        &self,
        _: &[u8],
    ) -> Result<(FdbView, Option<Bytes>), StoreError> {
        match self.0 {}
    }

    pub(crate) fn newest_version(&self) -> Option<i64> {
        match self.0 {}
    }

    pub(crate) fn note_version(&self, _: i64) {
        match self.0 {}
    }

    pub(crate) async fn apply_with(&self, _: Batch, _: Packing) -> Result<(), ApplyError> {
        match self.0 {}
    }

    pub(crate) fn changed(&self, _: &[u8]) -> BoxFuture<'static, ()> {
        match self.0 {}
    }

    pub(crate) fn changed_elsewhere(&self, _: &[u8]) -> BoxFuture<'static, ()> {
        match self.0 {}
    }

    pub(crate) fn leadership(&self, _: &Bytes, _: u64) -> watch::Receiver<Leadership> {
        match self.0 {}
    }

    pub(crate) async fn raise_term(&self, _: &Bytes, _: u64) -> Result<(), StoreError> {
        match self.0 {}
    }

    pub(crate) async fn status(&self) -> FoundationDbStatus {
        match self.0 {}
    }

    pub(crate) async fn room_bytes(&self) -> Option<u64> {
        match self.0 {}
    }

    pub(crate) fn limits(&self) -> Limits {
        match self.0 {}
    }

    pub(crate) async fn usage(&self, _: &Bytes) -> Result<Usage, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn estimate(&self, _: &[u8], _: &[u8]) -> Result<u64, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn close(&self) -> Result<(), StoreError> {
        match self.0 {}
    }

    pub(crate) async fn instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn find_instance(&self, _: &str) -> Result<Option<Bytes>, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn instance_prefix(&self, _: &str) -> Result<Bytes, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn try_replace(
        &self,
        _: &str,
        _: &str,
        _: &super::Guard,
    ) -> Result<bool, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn remove_instance(&self, _: &str) -> Result<bool, StoreError> {
        match self.0 {}
    }
}

impl FdbView {
    pub(crate) async fn get(&self, _: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn get_many(&self, _: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn scan(
        &self,
        _: &[u8],
        _: &[u8],
        _: PageLimit,
        _: Direction,
    ) -> Result<Page, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn scan_once(
        &self,
        _: &[u8],
        _: &[u8],
        _: PageLimit,
    ) -> Result<Page, StoreError> {
        match self.0 {}
    }

    pub(crate) async fn prune(
        &self,
        _: &[u8],
        _: &[u8],
        _: Vec<Bytes>,
    ) -> Result<Vec<Op>, StoreError> {
        match self.0 {}
    }
}
