//! Reads certificate files again for each use, without depending on their disk.

use parking_lot::Mutex;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long a caller waits for the files before it uses their previous contents.
const LOAD_TIMEOUT: Duration = Duration::from_millis(250);

/// What was last loaded from some files. Clones share it.
#[derive(Clone)]
pub(crate) struct Reloaded<T> {
    state: Arc<Mutex<State<T>>>,
    /// Held during a load, so that a stalled disk occupies only one thread.
    load_lock: Arc<tokio::sync::Mutex<()>>,
}

struct State<T> {
    last: Option<T>,
    loading_since: Option<Instant>,
}

impl<T: Clone + Send + 'static> Reloaded<T> {
    pub(crate) fn new(last: Option<T>) -> Self {
        let state = State {
            last,
            loading_since: None,
        };
        Self {
            state: Arc::new(Mutex::new(state)),
            load_lock: Arc::default(),
        }
    }

    /// Runs `load` on another thread. If that takes too long, this returns the previous result, if
    /// there is one. It returns `None` only if the first load panics.
    pub(crate) async fn get(&self, load: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        let state = self.state.clone();
        let mut loading = pin!(async {
            let guard = self.load_lock.clone().lock_owned().await;
            let task = crate::runtime::task::spawn_blocking(move || {
                let _guard = guard;
                state.lock().loading_since = Some(Instant::now());
                let last = Some(load());
                *state.lock() = State {
                    last,
                    loading_since: None,
                };
            });
            // A panic has been logged.
            let _ = task.await;
        });

        // Time that an earlier load has already taken counts too, so that callers do not each wait
        // anew for a disk that has stalled.
        let waited = self.state.lock().loading_since.map(|since| since.elapsed());
        let limit = LOAD_TIMEOUT.saturating_sub(waited.unwrap_or_default());
        let is_late = tokio::time::timeout(limit, &mut loading).await.is_err();
        if is_late && self.last().is_none() {
            loading.await;
        }
        self.last()
    }

    fn last(&self) -> Option<T> {
        self.state.lock().last.clone()
    }
}

// A panic leaves the previous result in place.
impl<T> UnwindSafe for Reloaded<T> {}
impl<T> RefUnwindSafe for Reloaded<T> {}

/// Leaves out the contents, which can include a private key.
impl<T> fmt::Debug for Reloaded<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Reloaded")
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn previous_contents_serve_while_the_disk_stalls() {
        let files = Reloaded::new(None);
        assert_eq!(files.get(|| 1).await, Some(1));
        let (disk, read) = std::sync::mpsc::channel();
        assert_eq!(files.get(move || read.recv().unwrap()).await, Some(1));
        assert_eq!(files.get(|| 3).await, Some(1));
        disk.send(2).unwrap();
        drop(files.load_lock.lock().await);
        assert_eq!(files.last(), Some(2));
    }
}
