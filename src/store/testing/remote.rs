//! Gives the test store what FoundationDB's election and status give the real one.

use super::faulty::Faulty;
use crate::runtime::task::spawn;
use crate::store::Consistency;
use crate::store::space::{Figures, Written};
use bytes::Bytes;
use std::time::Duration;
use tokio::time::sleep;

const READ_INTERVAL: Duration = Duration::from_millis(500);

impl Faulty {
    /// Reads regularly from now on, so that the store notices when it is disconnected.
    pub(crate) fn follow_contact(&self) {
        let contact = self.contact.clone();
        spawn(async move { contact.expect_responses().await });

        let store = self.clone();
        spawn(async move {
            loop {
                if store.view(Consistency::Linearizable).await.is_ok() {
                    store.contact.note_response();
                }
                sleep(READ_INTERVAL).await;
            }
        });
    }

    /// Reports from now on how much of `capacity_bytes` is free.
    pub(crate) fn follow_space(&self, capacity_bytes: u64) {
        let store = self.clone();
        spawn(async move {
            let mut included = Written::default();
            loop {
                let usage = store.usage(&Bytes::new()).await.ok();
                let figures = usage.map(|usage| Figures {
                    free_bytes: capacity_bytes.saturating_sub(usage.live_bytes),
                    capacity_bytes: Some(capacity_bytes),
                    ..Figures::default()
                });
                store.space.report(figures, included);
                included = store.space.report_due().await;
            }
        });
    }
}
