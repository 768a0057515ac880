//! etcd's protocols, compared with etcd and used by its clients.

pub mod auth;
pub mod clients;
pub mod denied;
pub mod differential;
pub mod downgrade;
pub mod etcdctl;
pub mod fuzz;
pub mod gateway;
pub mod grpc;
pub mod locks;
