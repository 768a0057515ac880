//! Durability, space and corruption of the stored data.

pub mod compression;
pub mod corrupt_alarm;
pub mod corrupt_files;
pub mod crash;
pub mod disk_cache;
pub mod fdb_client;
pub mod large_delete;
pub mod million;
pub mod power_loss;
pub mod quota;
pub mod repair;
pub mod space;
