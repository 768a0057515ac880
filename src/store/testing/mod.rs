//! The conformance suite that every store must pass, and a store that injects faults.

pub(crate) mod distant;
pub mod faulty;
mod packed;
mod remote;
mod suite;
