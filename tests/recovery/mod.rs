//! Snapshots, backups, migrations and standbys.

#[cfg(feature = "backup")]
pub mod backup;
pub mod beside_etcd;
pub mod compressed_snapshots;
pub mod killed;
pub mod migrate;
#[cfg(feature = "backup")]
pub mod revisions;
pub mod snapshots;
pub mod standby;
