//! Shows the size of a server's database while a command waits for that server.

use crate::client::Client;
use crate::output::{bytes, progress};
use crate::pb::etcdserverpb::StatusRequest;
use std::time::Duration;

const STATUS_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Awaits `work` while showing a spinner with `what` and the database size in use.
pub(super) async fn waiting<T>(what: String, client: &Client, work: impl Future<Output = T>) -> T {
    let line = progress::timed(what.clone());
    let show_size = async {
        let mut client = client.clone();
        loop {
            tokio::time::sleep(STATUS_POLL_INTERVAL).await;
            let request = client.request(StatusRequest {});
            if let Ok(status) = client.maintenance.status(request).await {
                let in_use = status.into_inner().db_size_in_use.max(0) as u64;
                line.set_message(format!("{what}, {} in use", bytes(in_use)));
            }
        }
    };

    let result = if line.is_hidden() {
        work.await
    } else {
        tokio::select! {
            result = work => result,
            never = show_size => never,
        }
    };
    line.finish_and_clear();
    result
}
