//! `dump` and `load` with an operator's certificate.

use super::TenantServer;
use crate::support::keyspace::put_request;
use serde_json::{Value, json};

/// Returns the tenant and the value of each record.
fn values(dump: &str) -> Vec<Value> {
    let records = dump.lines().map(|line| serde_json::from_str(line).unwrap());
    Vec::from_iter(records.map(|record: Value| json!([record["tenant"], record["value"]])))
}

#[tokio::test]
async fn a_dump_has_all_tenants_and_a_load_keeps_them_apart() {
    let mut site = TenantServer::on(vec!["--store=raft".to_owned()]);
    for tenant in ["one", "two"] {
        let mut client = site.client(tenant).await;
        client.kv.put(put_request("a", tenant)).await.unwrap();
    }
    let [one, two] = ["one", "two"].map(|tenant| site.name(tenant));
    let expected = [json!([one, "one"]), json!([two, "two"])];

    let (dump, _) = site.operate(&["dump"], 0);
    assert_eq!(values(&dump), expected);
    assert_eq!(
        values(&site.operate(&["dump", "--limit=1"], 0).0),
        expected[..1]
    );
    assert!(site.operate(&["dump", "-o=table"], 0).0.contains(&two));
    assert_eq!(site.operate(&["dump", "--rev=2"], 2).0, "");
    assert_eq!(site.operate(&["dump", "--own-keyspace"], 0).0, "");

    std::fs::write(site.directory.path().join("operator/all"), &dump).unwrap();
    site.operate(&["del", "a", "--tenant", &two], 0);
    for flags in [&[][..], &["--own-keyspace"]] {
        let (_, error) = site.operate(&[&["load", "all"], flags].concat(), 2);
        assert!(error.contains("--tenant"), "{error}");
    }
    site.operate(&["diff", "all", "--tenant", &one], 0);
    site.operate(&["diff", "all", "--tenant", &two], 1);
    site.operate(&["load", "all", "--tenant", &two], 0);
    assert_eq!(values(&site.operate(&["dump"], 0).0), expected);

    site.operate(&["instance", "create", "unused"], 0);
    site.server = None;
    let (stored, _) = site.operate(&["dump", "--data-dir=../data"], 0);
    assert_eq!(values(&stored), expected);
}
