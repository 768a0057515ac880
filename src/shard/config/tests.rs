use super::*;
use proptest::prelude::*;

fn with_groups(groups: usize) -> Configuration {
    let mut configuration = Configuration::default();
    for group in 0..groups {
        let joined = configuration.joined(&format!("g{group}"), Vec::new());
        configuration = joined.unwrap();
        if configuration.change.is_some() {
            configuration = configuration.completed().unwrap();
        }
    }
    configuration
}

fn finished(ordered: Result<Configuration>) -> Configuration {
    let mut configuration = ordered.unwrap();
    while configuration.change.is_some() {
        configuration = configuration.completed().unwrap();
    }
    configuration
}

#[test]
fn only_one_change_runs_at_a_time() {
    let ordered = with_groups(1).split(b"m").unwrap();
    let busy = |result: Result<Configuration>| matches!(result, Err(Error::Busy(_)));
    assert!(busy(ordered.split(b"x")) && busy(ordered.joined("new", Vec::new())));
    assert!(busy(ordered.joined("g0", Vec::new())));
}

#[test]
fn invalid_changes_are_rejected() {
    let one = with_groups(2);
    assert_eq!(Configuration::default().split(b"m"), Err(Error::NoGroups));
    assert_eq!(one.moved(7, "g1"), Err(Error::NoSuchPartition(7)));
    let (id, owner) = (one.partitions[0].id, &one.partitions[0].group);
    assert_eq!(one.moved(id, "g7"), Err(Error::NoSuchGroup("g7".into())));
    for refused in [
        one.moved(id, owner),
        one.merged(id),
        one.left(owner),
        one.split(b""),
    ] {
        assert!(matches!(refused, Err(Error::Refused(_))), "{refused:?}");
    }
    let two = finished(finished(one.split(b"m")).moved(id, "g1"));
    assert!(matches!(two.merged(id), Err(Error::Refused(_))));
}

proptest! {
    #[test]
    fn each_key_is_always_in_one_partition(
        steps in prop::collection::vec((0..3u8, any::<[u8; 2]>(), 0..9usize), 0..40)
    ) {
        let mut configuration = with_groups(3);
        for (kind, key, choice) in steps {
            let id = configuration.partitions[choice % configuration.partitions.len()].id;
            let ordered = match kind {
                0 => configuration.split(&key),
                1 => configuration.merged(id),
                _ => configuration.moved(id, &format!("g{}", choice % 3)),
            };
            if ordered.is_ok() {
                configuration = finished(ordered);
            }
            let partitions = &configuration.partitions;
            prop_assert!(partitions[0].start.is_empty());
            prop_assert!(partitions.is_sorted_by(|one, next| one.start < next.start));
            let ids: std::collections::BTreeSet<_> = partitions.iter().map(|it| it.id).collect();
            prop_assert_eq!(ids.len(), partitions.len());
            let partition = configuration.partition_of(&key).unwrap();
            let (_, end) = configuration.find(partition.id).unwrap();
            prop_assert!(partition.start <= key[..] && end.is_none_or(|end| *end > key[..]));
            let text = serde_json::to_string(&configuration).unwrap();
            prop_assert_eq!(serde_json::from_str::<Configuration>(&text).unwrap(), configuration.clone());
        }
    }
}
