//! Wakes the tasks that wait for a change in a store of this process.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::HashMap;
use tokio::sync::watch;

/// Notifies waiters that a batch was applied. The batches of one instance do not wake the tasks of
/// the others.
#[derive(Default)]
pub(super) struct ChangeNotifier {
    any: watch::Sender<()>,
    /// Dropping a sender wakes the waiters of its key.
    by_key: Mutex<HashMap<Bytes, watch::Sender<()>>>,
}

impl ChangeNotifier {
    /// Wakes all waiters.
    pub(super) fn notify(&self) {
        self.any.send_replace(());
        self.by_key.lock().clear();
    }

    /// Wakes the waiters of these keys, and those that wait for any change.
    pub(super) fn notify_keys(&self, keys: &[Bytes]) {
        self.any.send_replace(());
        let mut by_key = self.by_key.lock();
        for key in keys {
            by_key.remove(key);
        }
    }

    /// Completes at the first notification after this call, or when the store is dropped.
    pub(super) fn next(&self) -> BoxFuture<'static, ()> {
        wait(self.any.subscribe())
    }

    /// Like [`next`](Self::next), but ignores changes of other keys if it can.
    pub(super) fn next_of(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        if !is_tracked(key) {
            return self.next();
        }

        let mut by_key = self.by_key.lock();
        // Before the map grows, drop the keys that no task waits for any more.
        if by_key.len() == by_key.capacity() {
            by_key.retain(|_, sender| !sender.is_closed());
        }
        let sender = by_key.entry(Bytes::copy_from_slice(key)).or_default();
        wait(sender.subscribe())
    }
}

/// Returns the keys that [`ChangeNotifier::notify_keys`] needs.
pub(super) fn tracked<'a>(keys: impl Iterator<Item = &'a Bytes>) -> Vec<Bytes> {
    keys.filter(|key| is_tracked(key)).cloned().collect()
}

/// Returns whether a key is in the metadata subspace `m`, which follows the four bytes of an
/// instance's prefix. Only those keys are tracked one by one, because a batch has few of them.
fn is_tracked(key: &[u8]) -> bool {
    matches!(key, [1, _, _, _, b'm', ..])
}

fn wait(mut receiver: watch::Receiver<()>) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        // An error means that the sender was dropped, which also wakes the waiter.
        let _ = receiver.changed().await;
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    #[test]
    fn change_of_one_instance_does_not_wake_another() {
        let keys = [
            &b"\x01\0\0\x01mrevision"[..],
            b"\x01\0\0\x02mrevision",
            b"\0n",
        ];
        let (keys, notifier) = (keys.map(Bytes::from), ChangeNotifier::default());
        let mut waiters = keys.clone().map(|key| notifier.next_of(&key).fuse());
        let mut woken = || waiters.each_mut().map(|it| it.now_or_never().is_some());
        notifier.notify_keys(&tracked(keys[..1].iter()));
        assert_eq!(woken(), [true, false, true]);
        notifier.notify();
        assert!(woken()[1]);
    }
}
