use super::*;
use crate::store::raft::Policy;
use std::time::Duration;

fn group(initial: &[(&str, &str)], own: &str) -> Group {
    let urls = |url: &str| vec![url.parse::<HostUrl>().unwrap()];
    Group {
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
        audit: Default::default(),
        tls: None,
        calls_from: None,
        calls_as: None,
    }
}

fn all_at(all: &[(&str, &str)]) -> BTreeMap<String, Vec<HostUrl>> {
    group(all, all[0].1).initial
}

#[test]
fn founders_agree_and_a_token_tells_groups_apart() {
    let all = [("a", "http://a:1"), ("b", "http://b:1")];
    let (a, group_a) = found("a", &all_at(&all), "t");
    let (b, group_b) = found("b", &all_at(&all), "t");
    assert_eq!(group_a, group_b);
    assert_ne!(a, b);
    assert_eq!(group_a.members[&a].name, "a");
    let other = found("a", &all_at(&all), "other").1;
    assert_ne!(other.cluster_id, group_a.cluster_id);
}

#[test]
fn founders_with_one_state_agree_and_those_with_another_keep_away() {
    let all = [("a", "http://a:1"), ("b", "http://b:1")];
    let founders = |name: &str| Founders {
        name: name.to_owned(),
        initial: all_at(&all),
        token: "t".to_owned(),
    };
    let (a, group) = found_with_state(&founders("a"), 5);
    let (b, same) = found_with_state(&founders("b"), 5);
    assert_ne!(a, b);
    assert_eq!(group, same);
    let (_, other) = found_with_state(&founders("a"), 6);
    let (_, without) = found("a", &all_at(&all), "t");
    assert_ne!(group.cluster_id, other.cluster_id);
    assert_ne!(group.cluster_id, without.cluster_id);
}

/// Opens a member of the group that its flags name; one that joins has no state yet.
fn open_port(root: &Path, name: &str, group: &Group, listener: Listener) -> PeerPort {
    let (id, known) = found(name, &group.initial, &group.token);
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
    let raft = Raft::open(&root.join(name), &options, network.clone()).unwrap();
    PeerPort::open(vec![listener], &raft, &network, traffic)
}

#[tokio::test(flavor = "multi_thread")]
async fn who_joins_passes_over_members_that_have_no_state_yet() {
    let root = tempfile::tempdir().unwrap();
    let bind = async || Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let (a, b) = (bind().await, bind().await);
    let (url_a, url_b) = (a.url(), b.url());
    let own = "http://127.0.0.1:1";
    let all = [("a", url_a.as_str()), ("b", url_b.as_str()), ("c", own)];
    let joining = group(&all, own);
    let founding = Group {
        joins: false,
        ..joining.clone()
    };
    let _ports = [
        open_port(root.path(), "a", &joining, a),
        open_port(root.path(), "b", &founding, b),
    ];
    let (id, known) = found("c", &joining.initial, &joining.token);
    let dialer = Dialer::default();
    let joined = join(&joining, &joining.advertised, &dialer).await.unwrap();
    assert_eq!(joined, (id, known.clone()));
    check_new(id, &known, &dialer).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_restored_is_served_alone_unless_others_wait_for_its_member() {
    let root = tempfile::tempdir().unwrap();
    let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let url = listener.url();
    let named = |own| group(&[("a", url.as_str()), ("b", own)], own);
    let awaited = named("http://127.0.0.1:1");
    let founding = Group {
        joins: false,
        ..awaited.clone()
    };
    let _port = open_port(root.path(), "a", &founding, listener);
    let (path, dialer) = (root.path().join("b"), Dialer::default());
    let refused = restored(&path, "b", &awaited, 1, &dialer).await;
    let sentence = refused.unwrap_err().to_string();
    assert!(sentence.contains("waits for this member"), "{sentence}");
    let unknown = named("http://127.0.0.1:2");
    let alone = restored(&path, "b", &unknown, 1, &dialer).await.unwrap();
    assert!(!alone.joins && alone.initial.keys().eq(["b"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_founds_a_group_with_a_member_of_another_cluster() {
    let root = tempfile::tempdir().unwrap();
    let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let url = listener.url();
    let alone = group(&[("a", url.as_str())], &url).alone("a");
    let _port = open_port(root.path(), "a", &alone, listener);
    let all = [("a", url.as_str()), ("b", "http://127.0.0.1:1")];
    let (id, known) = found("b", &all_at(&all), "t");
    let refused = check_new(id, &known, &Dialer::default()).await;
    let sentence = refused.unwrap_err().to_string();
    assert!(sentence.contains("is of the cluster"), "{sentence}");
}

#[test]
fn who_joins_names_all_members() {
    let all = [("a", "http://a:1"), ("b", "http://b:1")];
    let urls_b = group(&all, "http://b:1").advertised;
    let (_, known) = found("a", &all_at(&all), "t");
    let (b, _) = check(&group(&all, "http://b:1"), &urls_b, known.clone()).unwrap();
    assert_eq!(known.members[&b].name, "b");
    // One that has been there before has lost its log.
    let mut started = known.clone();
    let before = started.members.get_mut(&b).unwrap();
    before.client_urls.push("http://b:2".to_owned());
    let refused = check(&group(&all, "http://b:1"), &urls_b, started);
    let sentence = refused.unwrap_err().to_string();
    assert!(sentence.contains("already been bootstrapped"), "{sentence}");
    for wrong in [&all[1..], &[all[1], ("c", "http://c:1")]] {
        let refused = check(&group(wrong, "http://b:1"), &urls_b, known.clone());
        let sentence = refused.unwrap_err().to_string();
        assert!(sentence.contains("is not the cluster"), "{sentence}");
        assert!(sentence.contains("http://a:1"), "{sentence}");
    }
}
