//! Waits for conditions. A test never asserts how soon one holds, because that depends on the
//! machine. The deadline only catches a hang.

use std::fmt::Debug;
use std::time::{Duration, Instant};

/// The time after which anything that a test waits for counts as hung.
pub const TIMEOUT: Duration = Duration::from_secs(180);
/// The pause between two attempts.
pub const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Repeats `attempt` until it succeeds, and returns its result. A timeout shows the last error.
pub async fn retry<T, E: Debug>(mut attempt: impl AsyncFnMut() -> Result<T, E>) -> T {
    let deadline = Instant::now() + TIMEOUT;
    let mut last_error = None;
    while Instant::now() < deadline {
        match tokio::time::timeout(TIMEOUT, attempt()).await {
            Ok(Ok(result)) => return result,
            Ok(Err(error)) => last_error = Some(error),
            Err(_) => break,
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    panic!("timed out: {last_error:?}");
}

/// Repeats `attempt` until it has a result.
pub async fn until_some<T>(what: &str, mut attempt: impl AsyncFnMut() -> Option<T>) -> T {
    retry(async || attempt().await.ok_or(what)).await
}

/// Waits until a condition holds.
pub async fn eventually(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    retry(async || holds().await.then_some(()).ok_or(what)).await;
}

/// Like [`eventually`], but blocks the thread.
pub fn block_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !holds() {
        assert!(Instant::now() < deadline, "timed out: {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}
