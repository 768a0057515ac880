//! One server's startup, settings, security and monitoring.

pub mod audit;
pub mod certificate_chains;
pub mod certificate_forms;
pub mod dropin;
pub mod embedded;
pub mod ignored_settings;
pub mod metrics;
pub mod private;
pub mod serve;
pub mod temporary;
pub mod tenants;
pub mod tls;
