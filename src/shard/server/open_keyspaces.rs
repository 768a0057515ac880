//! Warns about each master or group that serves anonymous clients. Such a client can bypass the
//! authentication of the sharded service through the etcd API.

use crate::client::endpoint::ClientArgs;
use crate::pb::etcdserverpb::RangeRequest;
use crate::shard::remote::Remote;
use crate::shard::{Fault, Keyspace, Router};
use futures_util::future::join_all;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The delay before a URL that did not respond is tried again. It doubles up to the longest delay,
/// which is also how often the other URLs are checked.
const FIRST_DELAY: Duration = Duration::from_secs(1);
const LONGEST_DELAY: Duration = Duration::from_secs(600);

/// Runs forever. Checks each URL of the master, and of every group in the configuration.
pub(super) async fn warn_forever(router: Router<Remote>, master: ClientArgs) {
    // When each keyspace and URL was last checked, and the delay until its next check.
    let mut checked: HashMap<(String, String), (Instant, Duration)> = HashMap::new();
    loop {
        let mut targets = Vec::new();
        for url in &master.endpoints {
            targets.push(("the master".to_owned(), url.clone()));
        }
        for (name, urls) in &router.cached().configuration.groups {
            targets.extend(
                urls.iter()
                    .map(|url| (format!("group {name}"), url.clone())),
            );
        }

        checked.retain(|target, _| targets.contains(target));
        targets.retain(|target| match checked.get(target) {
            Some((checked_at, delay)) => checked_at.elapsed() >= *delay,
            None => true,
        });

        let results = join_all(targets.iter().map(|(_, url)| is_open(&master, url))).await;
        for (target, result) in targets.into_iter().zip(results) {
            let (name, url) = &target;
            if result == Some(true) {
                tracing::warn!(
                    "NO AUTHENTICATION on {name} at {url}: anyone who can reach that URL can read, \
                     overwrite and delete its part of the sharded service; run `kvtool auth \
                     enable --own-keyspace --user root <connection flags>` there, or require \
                     client certificates"
                );
            }

            let delay = match (result, checked.get(&target)) {
                (Some(_), _) => LONGEST_DELAY,
                (None, Some((_, delay))) => LONGEST_DELAY.min(2 * *delay),
                (None, None) => FIRST_DELAY,
            };
            checked.insert(target, (Instant::now(), delay));
        }
        sleep(FIRST_DELAY).await;
    }
}

/// Returns whether `url` serves a read without a user or a client certificate, or `None` if it does
/// not respond to such a client.
async fn is_open(master: &ClientArgs, url: &str) -> Option<bool> {
    // The default scheme depends on the certificate flags, so it is resolved before they are
    // removed.
    let url = master.endpoint(url.trim()).ok()?.url().to_owned();
    let anonymous = Remote::new(ClientArgs {
        endpoints: vec![url],
        cert: None,
        key: None,
        user: None,
        password: None,
        ..master.clone()
    });

    let request = RangeRequest {
        key: "kvtool/shard/".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    match anonymous.ok()?.range(request).await {
        Ok(_) => Some(true),
        Err(Fault::Refused(_)) => Some(false),
        Err(Fault::Unsettled(_)) => None,
    }
}
