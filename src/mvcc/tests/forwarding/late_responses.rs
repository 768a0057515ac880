//! Tests of a former leader's response that arrives while the write is being retried.

use super::*;
use crate::mvcc::tests::servers::put_if;

/// The retry may still succeed, so the client must get the result of the retry.
#[tokio::test(start_paused = true)]
async fn failed_compare_of_the_first_copy_is_not_reported_during_the_retry() {
    const STEP: Duration = Duration::from_millis(100);
    let (wire, leader, other) = pair(&Memory::shared()).await;
    leader.put("k", "old", 0).await;
    wire.set(LinkState::DelaysResponses(2 * STEP));
    other.store.set_rates(Rates::default());
    other.store.delay_commits(3 * STEP);
    let create = other.instance.txn(put_if("k", 0, "new".into()));
    let delete_and_elect = async {
        sleep(STEP).await;
        let delete = DeleteRangeRequest {
            key: "k".into(),
            ..DeleteRangeRequest::default()
        };
        leader.instance.delete_range(delete).await.unwrap();
        elect(&[&leader, &other], 1, 3).await;
    };
    let (created, ()) = tokio::join!(create, delete_and_elect);
    sleep(20 * STEP).await;
    assert_eq!(other.get("k").await.unwrap().unwrap().value, "new");
    assert!(created.unwrap().succeeded);
}
