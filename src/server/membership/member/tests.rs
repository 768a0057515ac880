use super::*;
use crate::net::transport::listener::Listener;
use crate::store::raft::Policy;
use std::time::Duration;

fn group(initial: &[(&str, &str)], own: &str) -> ClusterConfig {
    let urls = |url: &str| vec![url.parse::<HostUrl>().unwrap()];
    ClusterConfig {
        listen: Vec::new(),
        advertised: urls(own),
        initial: initial
            .iter()
            .map(|(name, url)| ((*name).to_owned(), urls(url)))
            .collect(),
        unlisted: None,
        token: "t".to_owned(),
        joins: true,
        heartbeat: Duration::from_millis(100),
        election_heartbeats: 10,
        policy: Policy::default(),
        corruption_check: Default::default(),
        tls: None,
        source_address: None,
        allows_any_peer: false,
        client_identity: None,
    }
}

fn all_at(all: &[(&str, &str)]) -> BTreeMap<String, Vec<HostUrl>> {
    group(all, all[0].1).initial
}

#[test]
fn initial_members_agree_and_the_token_changes_the_cluster_id() {
    let all = [("a", "http://a:1"), ("b", "http://b:1")];
    let (a, group_a) = bootstrap("a", &all_at(&all), "t");
    let (b, group_b) = bootstrap("b", &all_at(&all), "t");
    assert_eq!(group_a, group_b);
    assert_ne!(a, b);
    assert_eq!(group_a.members[&a].name, "a");
    let other = bootstrap("a", &all_at(&all), "other").1;
    assert_ne!(other.cluster_id, group_a.cluster_id);
}

#[test]
fn cluster_id_depends_on_the_restored_snapshot() {
    let all = [("a", "http://a:1"), ("b", "http://b:1")];
    let initial_members = |name: &str| InitialMembers {
        name: name.to_owned(),
        initial: all_at(&all),
        token: "t".to_owned(),
    };
    let (a, group) = bootstrap_from_snapshot(&initial_members("a"), 5);
    let (b, same) = bootstrap_from_snapshot(&initial_members("b"), 5);
    assert_ne!(a, b);
    assert_eq!(group, same);
    let (_, other) = bootstrap_from_snapshot(&initial_members("a"), 6);
    let (_, without) = bootstrap("a", &all_at(&all), "t");
    assert_ne!(group.cluster_id, other.cluster_id);
    assert_ne!(group.cluster_id, without.cluster_id);
}

/// Opens a member of the configured cluster. A joining member has no state yet.
fn open_port(root: &Path, name: &str, group: &ClusterConfig, listener: Listener) -> PeerPort {
    let (id, known) = bootstrap(name, &group.initial, &group.token);
    let options = Options {
        id,
        cluster_id: known.cluster_id,
        founders: match group.joins {
            true => Vec::new(),
            false => known.members.into_values().collect(),
        },
        heartbeat: group.heartbeat,
        election_heartbeats: group.election_heartbeats,
        policy: group.policy,
        blocks: BlockCache::default(),
    };
    let traffic = Arc::new(Traffic::default());
    let network = Arc::new(Network::new(Dialer::default(), traffic.clone()));
    let raft = Raft::open(&root.join(name), &options, network.clone(), false).unwrap();
    PeerPort::open(&Acceptor::new(vec![listener]), &raft, &network, traffic)
}

#[tokio::test(flavor = "multi_thread")]
async fn join_skips_members_without_state() {
    let root = tempfile::tempdir().unwrap();
    let bind = async || Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let (a, b) = (bind().await, bind().await);
    let (url_a, url_b) = (a.url(), b.url());
    let own = "http://127.0.0.1:1";
    let all = [("a", url_a.as_str()), ("b", url_b.as_str()), ("c", own)];
    let joining = group(&all, own);
    let bootstrapping = ClusterConfig {
        joins: false,
        ..joining.clone()
    };
    let _ports = [
        open_port(root.path(), "a", &joining, a),
        open_port(root.path(), "b", &bootstrapping, b),
    ];
    let (id, known) = bootstrap("c", &joining.initial, &joining.token);
    let dialer = Dialer::default();
    let joined = join(&joining, &joining.advertised, &dialer).await.unwrap();
    assert_eq!(joined, (id, known.clone()));
    check_new(id, &known, &dialer).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_member_serves_alone_unless_a_cluster_waits_for_it() {
    let root = tempfile::tempdir().unwrap();
    let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let url = listener.url();
    let named = |own| group(&[("a", url.as_str()), ("b", own)], own);
    let awaited = named("http://127.0.0.1:1");
    let bootstrapping = ClusterConfig {
        joins: false,
        ..awaited.clone()
    };
    let _port = open_port(root.path(), "a", &bootstrapping, listener);
    let (path, dialer) = (root.path().join("b"), Dialer::default());
    let refused = restored(&path, "b", &awaited, 1, &dialer).await;
    let message = refused.unwrap_err().to_string();
    assert!(message.contains("waits for this member"), "{message}");
    let unknown = named("http://127.0.0.1:2");
    let alone = restored(&path, "b", &unknown, 1, &dialer).await.unwrap();
    assert!(!alone.joins && alone.initial.keys().eq(["b"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn bootstrap_fails_if_a_peer_belongs_to_another_cluster() {
    let root = tempfile::tempdir().unwrap();
    let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let url = listener.url();
    let alone = group(&[("a", url.as_str())], &url).alone("a");
    let _port = open_port(root.path(), "a", &alone, listener);
    let all = [("a", url.as_str()), ("b", "http://127.0.0.1:1")];
    let (id, known) = bootstrap("b", &all_at(&all), "t");
    let refused = check_new(id, &known, &Dialer::default()).await;
    let message = refused.unwrap_err().to_string();
    assert!(message.contains("already belongs to cluster"), "{message}");
}

#[tokio::test]
async fn join_requires_the_full_member_list() {
    let all = [("a", "http://10.0.0.1:1"), ("b", "http://10.0.0.2:1")];
    let urls_b = group(&all, "http://10.0.0.2:1").advertised;
    let (_, known) = bootstrap("a", &all_at(&all), "t");
    let (b, _) = check_membership(&group(&all, "http://10.0.0.2:1"), &urls_b, known.clone())
        .await
        .unwrap();
    assert_eq!(known.members[&b].name, "b");
    // A member that has started before and joins again has lost its log.
    let mut started = known.clone();
    let before = started.members.get_mut(&b).unwrap();
    before.client_urls.push("http://b:2".to_owned());
    let refused = check_membership(&group(&all, "http://10.0.0.2:1"), &urls_b, started).await;
    let message = refused.unwrap_err().to_string();
    assert!(message.contains("already been bootstrapped"), "{message}");
    for wrong in [&all[1..], &[all[1], ("c", "http://10.0.0.3:1")]] {
        let refused =
            check_membership(&group(wrong, "http://10.0.0.2:1"), &urls_b, known.clone()).await;
        let message = refused.unwrap_err().to_string();
        assert!(message.contains("does not match cluster"), "{message}");
        assert!(message.contains("http://10.0.0.1:1"), "{message}");
    }
}
