//! Replaces `fdb_baseline` in a build without the feature `foundationdb`.

use super::keys::Keys;
use super::plan::Data;
use super::stop::Stop;
use super::workload::{PutIf, Versions, Writer};
use crate::error::Error;
use crate::store::fdb::{Options, unsupported};
use anyhow::Result;
use bytes::Bytes;
use std::sync::Arc;
use tonic::Status;

/// A FoundationDB cluster, which this build cannot open.
pub struct Cluster(!);

impl Cluster {
    pub async fn open(_: &Options, _: bool) -> Result<Self> {
        Err(Error::from(unsupported()).into())
    }

    pub async fn clear(&self) -> Result<()> {
        match self.0 {}
    }

    pub async fn fill(&self, _: &Data, _: u64, _: &Stop) -> Result<()> {
        match self.0 {}
    }

    pub async fn versions(&self, _: &Keys) -> Result<Versions> {
        match self.0 {}
    }
}

impl Writer for Arc<Cluster> {
    async fn put(&mut self, _: Bytes, _: Bytes) -> Result<(), Status> {
        match self.0 {}
    }

    async fn put_if(&mut self, _: Bytes, _: Bytes, _: i64) -> Result<PutIf, Status> {
        match self.0 {}
    }
}
