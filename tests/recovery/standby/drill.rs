//! Checks the history of writers, lease holders and watchers across a switch.

use super::site::{Site, Victim, faults};
use crate::support::client::Client;
use crate::support::drill::{Deployment, Drill};
use crate::support::{needs, note, repeat_on};
use std::time::{Duration, Instant};
use tokio::time::sleep;

const TEST: &str = "the history across a switch";

impl Deployment for Site {
    const SERVERS: usize = 3;

    async fn client(&self, number: usize) -> Client {
        self.standby.client(number).await
    }

    fn logged(&mut self, text: &str) -> usize {
        (0..3).map(|it| self.standby.server(it).logged(text)).sum()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_is_linearizable_across_a_switch() {
    repeat_on(&["fdb"]);
    // `promote` refuses a standby that cannot keep up with its source.
    needs("idle FoundationDB");
    for fault in faults(&[Some(Victim::StandbyLeader)]) {
        let Some(mut drill) = Drill::begin(TEST, Site::start(TEST)).await else {
            return;
        };
        note(TEST, &format!("{fault:?}"));
        sleep(Duration::from_secs(2)).await;
        drill.resume().await;
        let begun = Instant::now();
        drill.site.switch(fault).await;
        // A write may be held for longer than the usual timeout.
        drill.was_frozen(begun);
        drill.resume().await;
        sleep(Duration::from_secs(2)).await;
        drill.end().await;
    }
}
