//! Password hashing. bcrypt is deliberately slow, so it runs on blocking threads with limited
//! concurrency.

use crate::error::{Error, Result};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use std::hash::{BuildHasher, RandomState};
use std::ops::RangeInclusive;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// etcd's default bcrypt cost.
pub const COST: u32 = 10;
/// The valid bcrypt cost factors.
pub const COSTS: RangeInclusive<u32> = 4..=31;
/// bcrypt uses at most this many bytes of a password.
const PASSWORD_BYTES_MAX: usize = 72;
/// Number of queues across which users are distributed.
const QUEUES: usize = 64;
/// Maximum number of hashes per queue: more than can finish before their clients time out.
const QUEUED_MAX: usize = 4096;

/// Hashes and verifies passwords.
///
/// An unauthenticated client that knows a user name can request any number of hashes. Hashes are
/// therefore queued by user, so that a flood for one user delays only the few users that share its
/// queue.
#[derive(Debug)]
pub struct Passwords {
    cost: u32,
    /// Limits concurrent hashes to the number of CPUs.
    workers: Arc<Semaphore>,
    /// Each queue lets at most one hash per CPU wait for a worker. Every queued hash holds a
    /// reference to its queue.
    queues: Vec<Arc<Semaphore>>,
    hasher: RandomState,
}

impl Passwords {
    /// Creates a hasher with the given bcrypt cost factor.
    pub fn new(cost: u32) -> Self {
        let cpus = std::thread::available_parallelism();
        let new_semaphore = || Arc::new(Semaphore::new(cpus.as_ref().map_or(1, |cpus| cpus.get())));
        Self {
            cost,
            workers: new_semaphore(),
            queues: std::iter::repeat_with(new_semaphore).take(QUEUES).collect(),
            hasher: RandomState::new(),
        }
    }

    /// Checks that a password can be hashed.
    ///
    /// # Errors
    ///
    /// Returns `PasswordTooLong` if it is longer than 72 bytes.
    pub fn check(&self, password: &str) -> Result<()> {
        if password.len() > PASSWORD_BYTES_MAX {
            return Err(Error::PasswordTooLong);
        }
        Ok(())
    }

    /// Returns the hash of a user's password, base64-encoded as in auth requests.
    ///
    /// # Errors
    ///
    /// Fails if the password is too long or the user's queue is full.
    pub async fn hash(&self, user: &str, password: String) -> Result<String> {
        self.check(&password)?;
        let cost = self.cost;
        let job = self.work(user, move || bcrypt::hash(password, cost));
        let hash = job.await?;
        hash.map(|hash| STANDARD.encode(hash))
            .map_err(|_| Error::AuthFailed)
    }

    /// Truncates a password to the bytes that bcrypt uses, so that a queued login does not hold on
    /// to a very long one.
    pub fn truncate(password: String) -> Vec<u8> {
        let bytes = password.as_bytes();
        bytes[..bytes.len().min(PASSWORD_BYTES_MAX)].to_vec()
    }

    /// Returns whether `hash` matches a [truncated](Self::truncate) password.
    ///
    /// # Errors
    ///
    /// Returns `TooManyRequests` if the user's queue is full.
    pub async fn verify(&self, user: &str, password: Vec<u8>, hash: Bytes) -> Result<bool> {
        self.work(user, move || Self::matches(&password, &hash))
            .await
    }

    /// Like [`verify`](Self::verify), on the caller's thread.
    pub(crate) fn matches(password: &[u8], hash: &[u8]) -> bool {
        let hash = std::str::from_utf8(hash).unwrap_or_default();
        bcrypt::verify(password, hash).unwrap_or(false)
    }

    fn queue(&self, user: &str) -> &Arc<Semaphore> {
        &self.queues[self.hasher.hash_one(user) as usize % QUEUES]
    }

    /// Runs `work` on a blocking thread, once it has passed the user's queue and a worker is free.
    async fn work<T: Send + 'static>(
        &self,
        user: &str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T> {
        let queue = self.queue(user);
        // Each queued hash holds a reference, so the reference count gives the queue's length.
        if Arc::strong_count(queue) > QUEUED_MAX {
            return Err(Error::TooManyRequests);
        }

        let queue_permit = queue.clone().acquire_owned().await;
        let queue_permit = queue_permit.map_err(|_| Error::Stopped)?;
        let worker_permit = self.workers.clone().acquire_owned().await;
        let worker_permit = worker_permit.map_err(|_| Error::Stopped)?;

        let task = crate::runtime::task::spawn_blocking(move || {
            let result = work();
            // Hold the permits until the hash finishes, even if the request was cancelled.
            drop((worker_permit, queue_permit));
            result
        });
        task.await.map_err(|_| Error::Stopped)
    }
}

/// Decodes the password hash in an auth request.
pub fn hash_of(encoded: &str) -> Result<Bytes> {
    let hash = STANDARD.decode(encoded);
    hash.map(Bytes::from).map_err(|_| Error::NoPasswordUser)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use parking_lot::Mutex;
    use std::sync::mpsc;
    use std::time::Duration;
    use tokio::time::timeout;

    /// A timeout that only a hung test reaches.
    const FOREVER: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn login_flood_for_one_user_does_not_block_others() {
        let passwords = Passwords::new(COST);
        let has_other_queue =
            |name: &String| !Arc::ptr_eq(passwords.queue(name), passwords.queue("root"));
        let other = (0..).map(|number| number.to_string()).find(has_other_queue);
        let other = other.unwrap();
        // Each hash blocks until the test releases it.
        let (done, released) = mpsc::channel::<()>();
        let released = Arc::new(Mutex::new(released));
        let guess = || {
            let released = released.clone();
            Box::pin(passwords.work("root", move || released.lock().recv().is_ok()))
        };
        let mut guesses: Vec<_> = (0..QUEUED_MAX).map(|_| guess()).collect();
        assert!(guesses.iter_mut().all(|it| it.now_or_never().is_none()));
        assert_eq!(guess().await, Err(Error::TooManyRequests));
        let mut login = Box::pin(passwords.work(&other, || ()));
        assert!((&mut login).now_or_never().is_none());
        done.send(()).unwrap();
        let login = timeout(FOREVER, login).await;
        assert_eq!(
            login.expect("the other user's login should run next"),
            Ok(())
        );
    }
}
