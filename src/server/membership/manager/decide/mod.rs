//! The manager's decisions, as plain functions of what a server knows. `simulation` runs the same
//! functions under faults, and ADR 45 lists the rules that they keep.
//!
//! - `survey`: the replies of the listed servers, and how their histories relate.
//! - `bootstrap`: whether a server without a member joins a cluster, starts one or waits.
//! - `review`: whether a member may run.
//! - `leader`: the membership changes, and what a cluster with a leader still lacks.
//! - `departure`: whether the cluster can spare a server that is to stop.
//! - `recovery`: what `force-new-cluster --online` does, or why it refuses.
//! - `advice`: the messages that explain those decisions.
//! - `phase`: the state machine of a server.

pub(super) mod advice;
pub(super) mod bootstrap;
pub(super) mod departure;
pub(super) mod leader;
pub(super) mod phase;
pub(super) mod recovery;
pub(super) mod review;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod simulation;
pub(super) mod survey;
