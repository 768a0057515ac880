//! Runs three members with `--leader-priority`. The Raft simulation covers delays and faults.

use crate::support::raft_cluster::RaftCluster;

fn start(cluster: &mut RaftCluster, number: usize) {
    let mut command = cluster.command(number);
    command.args(["--leader-priority", ["-1", "0", "1"][number]]);
    cluster.start_as(number, command);
}

#[tokio::test]
async fn leadership_moves_to_the_highest_member_that_runs() {
    let mut cluster = RaftCluster::new(3, &[]);
    start(&mut cluster, 0);
    for number in 1..3 {
        start(&mut cluster, number);
        assert!(cluster.server(number).wait_for_log("ready to serve"));
        cluster.leader(&[number]).await;
    }
    assert!(cluster.server(2).terminate().success());
    cluster.leader(&[1]).await;
}
