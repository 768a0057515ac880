//! The background work of a gateway or node on the partition assignment.

use super::backend::Keyspace;
use super::operator::{Operator, POLL_INTERVAL};

impl<K: Keyspace> Operator<K> {
    /// Runs forever. Resumes changes whose process has died, and cleans up after finished ones.
    pub async fn attend(&self) {
        tokio::join!(
            self.record_master(),
            self.resume_forever(),
            self.clean_forever()
        );
    }

    /// Stores the URLs at which this server uses the master, as soon as that has a service.
    async fn record_master(&self) {
        while self.0.load().await.is_err() || self.0.confirm_master().await.is_err() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
