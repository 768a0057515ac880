//! Keeps the store, the caches and the clients within the memory limit while the server runs.

use super::{allocator, memory_limit};
use crate::memory::Share;
use crate::mvcc::Resources;
use crate::server::settings::memory::MemoryPlan;
use crate::store::local::fit_memtables;
use std::time::Duration;

/// How often the server reads the limit and divides it again.
const INTERVAL: Duration = Duration::from_millis(250);
/// With less free memory than this, the allocator must not keep freed pages.
const ALLOCATOR_HEADROOM_BYTES: usize = 128 << 20;
/// With less free memory than this, the caches shrink. A few lists can take it within one interval.
const CACHE_HEADROOM_BYTES: usize = 56 << 20;

/// Divides the memory by what the caches and the clients hold at present.
pub(super) fn balance(plan: &MemoryPlan, resources: &Resources) {
    let resident = memory_limit::resident_bytes();
    let Resources { memory, caches, .. } = resources;
    fit_memtables(plan.limit_bytes);

    let limit = plan.limit_bytes;
    let call_bytes = memory.used_bytes(Share::Calls);
    let pinned = call_bytes + memory.used_bytes(Share::Requests);

    // The accounts are only estimates, so free memory is measured by the resident size.
    let headroom = limit.saturating_sub(resident.unwrap_or(0));
    allocator::release_immediately(headroom < ALLOCATOR_HEADROOM_BYTES.max(limit / 5));
    memory.set_overloaded(headroom < limit / 10);

    // When free memory is short, the caches give up four times what is lacking, but they keep a
    // sixteenth of their planned size. With a limit of 1000 MiB, for example, 200 MiB should be
    // free. If only 180 MiB are, the caches shrink by 80 MiB.
    let lacking = CACHE_HEADROOM_BYTES.max(limit / 5).saturating_sub(headroom);
    let planned = plan.all_caches_bytes(pinned);
    let withheld = (4 * lacking).min(planned - planned / 16);
    let cached = caches.divide(plan.cache_bytes(), planned - withheld);

    // The plan reserves what the store needs under full load. While the resident size is below 9/16
    // of the limit, clients may use the difference instead, if that is more than their planned
    // share. What their calls hold is added to it, because that is the only part of their memory
    // which is certain to be in the resident size already.
    let free = resident.and_then(|bytes| (limit / 16 * 9).checked_sub(bytes));
    let client_bytes = plan
        .client_bytes(cached + withheld)
        .max(free.map_or(0, |free| call_bytes + free));
    memory.resize(client_bytes);
    memory.set_exhausted(
        call_bytes > client_bytes && resident.is_some_and(|bytes| bytes > limit / 4 * 3),
    );
}

/// Balances the memory until the future is dropped, and follows a limit that was detected.
pub(super) async fn follow(mut plan: MemoryPlan, resources: Resources) {
    let mut available = memory_limit::detect();
    loop {
        tokio::time::sleep(INTERVAL).await;
        if let Some(bytes) = memory_limit::detect()
            && available != Some(bytes)
        {
            available = Some(bytes);
            tracing::info!(
                available = bytes,
                "the memory that this process may use has changed"
            );
            if plan.is_detected {
                plan.limit_bytes = bytes;
            }
            log_plan(plan);
        }
        balance(&plan, &resources);
    }
}

/// Logs how the memory limit is divided.
pub(in crate::server) fn log_plan(plan: MemoryPlan) {
    let limit = plan.limit_bytes;
    let fixed = plan.store_bytes();
    let caches = plan.all_caches_bytes(0);
    let clients = plan.client_bytes(0);
    let cache = caches.min(plan.cache_bytes());
    tracing::info!(limit, fixed, cache, clients, "divided the memory limit");

    if let Some(available) = memory_limit::detect().filter(|bytes| *bytes < limit) {
        tracing::warn!(
            limit,
            available,
            "--max-memory exceeds the memory that this process may use; lower it, or set it to auto"
        );
    }
    if plan.is_overcommitted() {
        tracing::warn!(
            limit,
            fixed,
            "the store can exceed the memory limit under load; allow the server more memory, or \
             restart it with a lower --cache-bytes"
        );
    } else if cache < plan.cache_bytes() {
        tracing::warn!(
            limit,
            cache,
            "the memory limit leaves less than --cache-bytes for the cache"
        );
    }
}
