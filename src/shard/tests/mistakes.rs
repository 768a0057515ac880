//! A simulation of healthy days and of an operator's mistakes: rehearsals beside the live groups,
//! and masters that are emptied, restored or those of another service.

use super::network::empty_keyspace;
use super::{GROUPS, Network, with_groups};
use crate::mvcc::Instance;
use crate::shard::{Configuration, Error, Keyspace, Operator, Result, Router, Write};
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use std::time::Duration;
use tokio::time::timeout;

const KEYS: [&str; 3] = ["c", "k", "z"];

#[derive(Debug, Clone, Copy)]
enum Day {
    Change,
    NodeRestarts,
    NodeGetsSecondUrl,
    GroupIsRestoredElsewhere,
    Rehearsal,
    RehearsalWhileGroupIsDown,
    CopyIsJoined,
    CopyOfMasterIsUsed,
    MasterIsEmptied,
    MasterIsRestored,
    MasterOfAnotherService,
}

const DAYS: [Day; 12] = [
    Day::Change,
    Day::Change,
    Day::NodeRestarts,
    Day::NodeGetsSecondUrl,
    Day::GroupIsRestoredElsewhere,
    Day::Rehearsal,
    Day::RehearsalWhileGroupIsDown,
    Day::CopyIsJoined,
    Day::CopyOfMasterIsUsed,
    Day::MasterIsEmptied,
    Day::MasterIsRestored,
    Day::MasterOfAnotherService,
];

struct Simulation {
    network: Network,
    random: StdRng,
    /// A gateway that is never restarted.
    gateway: Router<Network>,
    /// The value of each of the keys.
    value: String,
}

impl Simulation {
    async fn new(seed: u64) -> Self {
        let network = with_groups(seed).await;
        let mut simulation = Self {
            gateway: network.router(),
            network,
            random: StdRng::seed_from_u64(seed),
            value: String::new(),
        };
        simulation.append_and_check().await;
        simulation
    }

    /// Appends to every key through the old gateway, and reads it through a new one.
    async fn append_and_check(&mut self) {
        self.value.push('x');
        for key in KEYS {
            let append = Write::Append(key.into(), "x".into());
            self.gateway.write(append).await.unwrap();
            let value = self.network.router().get(key.as_bytes()).await.unwrap();
            assert_eq!(value.unwrap(), self.value, "{key}");
        }
    }

    async fn check_old_gateway(&self) {
        for key in KEYS {
            let value = self.gateway.get(key.as_bytes()).await.unwrap();
            assert_eq!(value.unwrap(), self.value, "{key}");
        }
    }

    async fn configuration(&self) -> Configuration {
        self.network.operator().configuration(None).await.unwrap()
    }

    /// Serves a keyspace at a new URL, and returns that.
    fn start(&self, keyspace: Instance) -> String {
        let url = format!("url-{}", self.network.all.lock().len());
        self.network.open(&url, keyspace);
        url
    }

    /// Starts a node at `url`, and lets it register.
    async fn register(&self, group: &str, url: &str) -> Result<bool> {
        let node = Operator::new(self.network.node(group, url));
        node.register(&[url.to_owned()], Vec::new()).await
    }

    /// Splits a partition if possible, and moves one.
    async fn change(&mut self) {
        let operator = self.network.operator();
        let at = [self.random.random_range(b'a'..=b'z')];
        let result = operator.split(&at).await;
        assert!(
            matches!(result, Ok(()) | Err(Error::Refused(_))),
            "{result:?}"
        );

        let known = self.configuration().await;
        let partition = known.partition_of(&at).unwrap();
        let mut others = GROUPS.to_vec();
        others.retain(|group| *group != partition.group);
        let to = others[self.random.random_range(0..others.len())];
        operator.relocate(partition.id, to).await.unwrap();
    }

    async fn rebuild(&self) {
        let operator = self.network.operator();
        let plan = operator.plan_rebuild(&[], false).await.unwrap();
        assert!(plan.problems.is_empty());
        operator.rebuild(&plan).await.unwrap();
    }

    async fn pass(&mut self, day: Day) {
        let before = self.configuration().await;
        let key = KEYS[self.random.random_range(0..KEYS.len())];
        let group = before.partition_of(key.as_bytes()).unwrap().group.clone();
        let url = before.groups[&group][0].clone();

        match day {
            Day::Change => self.change().await,
            Day::NodeRestarts => {
                assert_eq!(self.register(&group, &url).await, Ok(true));
                assert_eq!(self.configuration().await, before);
            }
            Day::NodeGetsSecondUrl => {
                let keyspace = self.network.all.lock()[&url].clone();
                let second = self.start(keyspace);
                assert_eq!(self.register(&group, &second).await, Ok(false));
                assert_eq!(self.configuration().await.groups[&group], [second]);
            }
            Day::GroupIsRestoredElsewhere => {
                let (node, urls) = self.start_copy_while_down(&group, &url, key).await;
                let operator = self.network.operator();
                operator.join(&group, urls.clone(), false).await.unwrap();

                let registering = Operator::new(node.clone());
                assert_eq!(registering.register(&urls, Vec::new()).await, Ok(true));
                let value = node.get(key.as_bytes()).await.unwrap();
                assert_eq!(value.unwrap(), self.value);
            }
            Day::RehearsalWhileGroupIsDown => {
                let (node, urls) = self.start_copy_while_down(&group, &url, key).await;
                self.network.silent.lock().remove(&url);
                let result = Operator::new(node).register(&urls, Vec::new()).await;
                assert!(result.unwrap_err().is_copy());
                assert_eq!(self.configuration().await, before);
            }
            Day::Rehearsal => {
                let copy = self.start(self.network.back_up(&url).await);
                assert!(self.register(&group, &copy).await.unwrap_err().is_copy());
                let read = self.network.node(&group, &copy).get(key.as_bytes()).await;
                assert!(read.unwrap_err().to_string().contains("is a copy"));

                // The copy is restarted while the group is down.
                self.network.silent.lock().insert(url.clone());
                assert!(self.register(&group, &copy).await.unwrap_err().is_copy());
                self.network.silent.lock().remove(&url);
                assert_eq!(self.configuration().await, before);
            }
            Day::CopyIsJoined => {
                let copy = self.start(self.network.back_up(&url).await);
                let operator = self.network.operator();
                let error = operator.join(&group, vec![copy], false).await.unwrap_err();
                assert!(error.to_string().contains("still serves"), "{error}");
                assert_eq!(self.configuration().await, before);
            }
            Day::CopyOfMasterIsUsed => {
                let copy = self.start(self.network.back_up("master").await);
                let operator = Operator::new(Router::new(self.network.beside(&[copy]).unwrap()));
                let error = operator.split(b"zz").await.unwrap_err();
                assert!(error.to_string().contains("copy of the master"), "{error}");
            }
            Day::MasterIsEmptied => self.empty_master(&group, &url).await,
            Day::MasterIsRestored => self.restore_master().await,
            Day::MasterOfAnotherService => self.use_other_master(&group, &url).await,
        }
    }

    /// Silences the group at `url`, and starts a node on a copy of it, which must wait for an
    /// operator. Returns that node and its URLs.
    async fn start_copy_while_down(
        &self,
        group: &str,
        url: &str,
        key: &str,
    ) -> (Router<Network>, Vec<String>) {
        let copy = self.start(self.network.back_up(url).await);
        self.network.silent.lock().insert(url.to_owned());
        let node = self.network.node(group, &copy);
        let command = format!("kvtool shard join {group} {copy} ");
        let urls = vec![copy];

        // This builds a route, which must not outlast the node's check.
        node.get(key.as_bytes()).await.unwrap();
        let registering = Operator::new(node.clone());
        for error in [
            registering.register(&urls, Vec::new()).await.unwrap_err(),
            node.get(key.as_bytes()).await.unwrap_err(),
        ] {
            assert!(error.to_string().contains(&command), "{error}");
        }
        (node, urls)
    }

    async fn empty_master(&self, group: &str, url: &str) {
        self.network.open("master", empty_keyspace().await);
        let newcomer = self.start(empty_keyspace().await);
        for error in [
            self.gateway.check().await.unwrap_err(),
            self.register(group, url).await.unwrap_err(),
            self.register("new", &newcomer).await.unwrap_err(),
            self.network.router().get(b"k").await.unwrap_err(),
        ] {
            assert!(error.to_string().contains("shard rebuild"), "{error}");
        }

        self.check_old_gateway().await;
        self.rebuild().await;
    }

    async fn restore_master(&mut self) {
        let backup = self.network.back_up("master").await;
        self.change().await;
        self.network.open("master", backup);

        // Requests follow the groups, but no change may build on the outdated configuration.
        self.append_and_check().await;
        let result = self.network.operator().split(b"zz").await;
        assert!(matches!(result, Err(Error::Ahead(_))), "{result:?}");
        self.rebuild().await;
    }

    async fn use_other_master(&self, group: &str, url: &str) {
        let own = self.network.close("master");
        self.network.open("master", empty_keyspace().await);
        let founder = self.start(empty_keyspace().await);
        self.register(group, &founder).await.unwrap();
        let other = self.configuration().await;

        for error in [
            self.gateway.check().await.unwrap_err(),
            self.register(group, url).await.unwrap_err(),
        ] {
            assert!(error.to_string().contains(&other.plane), "{error}");
        }
        self.check_old_gateway().await;
        let given = [vec![url.to_owned()]];
        let planned = self.network.operator().plan_rebuild(&given, true).await;
        assert!(planned.is_err());

        assert_eq!(self.configuration().await, other);
        self.network.open("master", own);
    }
}

#[tokio::test(start_paused = true)]
async fn no_mistake_loses_a_write_and_no_healthy_day_is_refused() {
    let seed = crate::support::seed::or(1);
    println!("KVTOOL_TEST_SEED={seed}");
    let mut simulation = Simulation::new(seed).await;
    let mut days = DAYS.repeat(3);
    days.shuffle(&mut simulation.random);
    for day in days {
        println!("{day:?}");
        simulation.pass(day).await;
        // A running gateway polls the master.
        simulation.gateway.check().await.unwrap();
        simulation.append_and_check().await;
    }
}

#[tokio::test(start_paused = true)]
async fn copy_replaces_its_group_only_by_force() {
    let mut simulation = Simulation::new(1).await;
    let network = simulation.network.clone();
    let copy = simulation.start(network.back_up("a").await);
    assert!(simulation.register("a", &copy).await.unwrap_err().is_copy());

    network.silent.lock().insert("a".to_owned());
    let operator = network.operator();
    let refused = operator.join("a", vec![copy.clone()], false).await;
    assert!(refused.unwrap_err().is_copy());
    operator.join("a", vec![copy.clone()], true).await.unwrap();
    assert_eq!(simulation.register("a", &copy).await, Ok(true));

    // The old group comes back, and must not register its URLs again.
    network.silent.lock().clear();
    assert!(simulation.register("a", "a").await.is_err());
    simulation.gateway.check().await.unwrap();
    simulation.append_and_check().await;
}

#[tokio::test(start_paused = true)]
async fn node_that_is_its_own_master_waits_for_the_survivors_of_its_service() {
    let simulation = Simulation::new(1).await;
    let network = &simulation.network;
    network.open("master", empty_keyspace().await);
    let survivor = Operator::new(network.node("b", "b"));
    let error = tokio::select! {
        () = survivor.attend() => unreachable!("it runs forever"),
        result = simulation.register("a", "master") => result.unwrap_err(),
    };
    assert!(error.to_string().contains("shard rebuild"), "{error}");

    // Without survivors, the same node is the first of a new service.
    network.open("master", empty_keyspace().await);
    assert_eq!(simulation.register("a", "master").await, Ok(false));
}

#[tokio::test(start_paused = true)]
async fn copy_does_not_finish_the_move_of_a_group_that_is_down() {
    let mut simulation = Simulation::new(1).await;
    let network = simulation.network.clone();
    let copy = simulation.start(network.back_up("a").await);
    simulation.append_and_check().await;

    // The process of the move dies together with its source.
    let router = network.router();
    let stored = router.master().load(None).await.unwrap();
    let moving = stored.configuration.moved(1, "b").unwrap();
    router.master().store(&stored, moving).await.unwrap();
    network.silent.lock().insert("a".to_owned());

    let node = Operator::new(network.node("a", &copy));
    let _ = timeout(Duration::from_secs(120), node.attend()).await;
    assert_eq!(simulation.configuration().await.change, None);
    network.silent.lock().clear();
    simulation.append_and_check().await;
}

#[tokio::test(start_paused = true)]
async fn group_that_a_rebuild_has_replaced_accepts_no_write_when_it_is_back() {
    let mut simulation = Simulation::new(1).await;
    let network = simulation.network.clone();
    let old_node = network.node("a", "a");
    old_node.check().await.unwrap();
    let copy = simulation.start(network.back_up("a").await);
    network.silent.lock().insert("a".to_owned());
    network.open("master", empty_keyspace().await);

    let operator = network.operator();
    let plan = operator.plan_rebuild(&[vec![copy]], false).await.unwrap();
    operator.rebuild(&plan).await.unwrap();

    network.silent.lock().clear();
    old_node.check().await.unwrap();
    let append = Write::Append("k".into(), "lost".into());
    assert!(old_node.write(append).await.is_err());
    simulation.gateway.check().await.unwrap();
    simulation.append_and_check().await;
}

#[tokio::test(start_paused = true)]
async fn rebuild_stops_unless_it_is_sure() {
    let mut simulation = Simulation::new(1).await;
    let network = simulation.network.clone();
    let operator = network.operator();
    let refusal = async |given: &[&str]| {
        let given = Vec::from_iter(given.iter().map(|url| vec![(*url).to_owned()]));
        let planned = operator.plan_rebuild(&given, false).await;
        planned.err().unwrap().to_string()
    };
    assert!(refusal(&[]).await.contains("nothing to rebuild"));

    network.open("master", empty_keyspace().await);
    let copy = simulation.start(network.back_up("a").await);
    assert!(refusal(&[]).await.contains("give the URLs of a group"));
    assert!(refusal(&["master"]).await.contains("not a group"));
    assert!(refusal(&["a", copy.as_str()]).await.contains("given twice"));
    assert!(refusal(&[copy.as_str()]).await.contains("still serves"));
    network.silent.lock().insert("a".to_owned());
    assert!(refusal(&["b"]).await.contains("--force"));

    // The copy takes the place of the silent group, and the rebuild goes on without another.
    network.silent.lock().insert("c".to_owned());
    let given = [vec![copy.clone()]];
    let plan = operator.plan_rebuild(&given, true).await.unwrap();
    assert_eq!(plan.configuration.groups["a"], [copy]);
    assert_eq!(Vec::from_iter(plan.problems.keys()), ["c"]);
    operator.rebuild(&plan).await.unwrap();
    simulation.append_and_check().await;
}
