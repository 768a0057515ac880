use super::*;

fn member(id: u64) -> Member {
    Member {
        id,
        name: format!("m{id}"),
        peer_urls: vec![format!("http://m{id}:2380")],
        ..Member::default()
    }
}

fn unstarted(id: u64) -> Member {
    Member {
        name: String::new(),
        ..member(id)
    }
}

fn learner(id: u64) -> Member {
    Member {
        is_learner: true,
        ..member(id)
    }
}

fn peer_health(active: &[u64]) -> PeerHealth {
    PeerHealth {
        active: active.iter().copied().collect(),
        steady: active.iter().copied().collect(),
        in_sync: active.iter().copied().collect(),
    }
}

/// Changes are accepted and rejected as in etcd with strict reconfiguration checks.
#[test]
fn strict_checks_accept_only_changes_that_keep_quorum() {
    use Change::*;
    use Refused::*;
    let three: &[Member] = &[member(1), member(2), member(3)];
    let four: &[Member] = &[member(1), member(2), member(3), member(4)];
    let one: &[Member] = &[member(1)];
    let with_learner: &[Member] = &[member(1), learner(2)];
    let no_urls = |id| Member {
        peer_urls: Vec::new(),
        ..member(id)
    };
    let cases = [
        (three, &[1, 2, 3][..], Add(member(4)), Ok(())),
        (three, &[1, 2], Add(member(4)), Err(Unhealthy)),
        (three, &[1, 2], Add(learner(4)), Err(Unhealthy)),
        // A quorum remains even if the new member never starts.
        (four, &[1, 2, 3], Add(learner(5)), Ok(())),
        (four, &[1, 2], Add(learner(5)), Err(Unhealthy)),
        (three, &[1, 2, 3], Add(member(3)), Err(IdTaken)),
        (three, &[1, 2, 3], Add(no_urls(0)), Err(IdTaken)),
        (
            three,
            &[1, 2, 3],
            Add(Member { id: 4, ..member(3) }),
            Err(UrlTaken),
        ),
        (one, &[1], Add(member(2)), Ok(())),
        // The second member never started.
        (
            &[member(1), unstarted(2)],
            &[1],
            Add(member(3)),
            Err(NotEnoughStarted),
        ),
        (
            &[member(1), member(2), unstarted(3)],
            &[1, 2, 3],
            Add(member(4)),
            Err(NotEnoughStarted),
        ),
        (with_learner, &[1, 2], Add(learner(3)), Err(TooManyLearners)),
        (with_learner, &[1, 2], Promote(2), Ok(())),
        (with_learner, &[1], Promote(2), Err(NotInSync)),
        (with_learner, &[1, 2], Promote(1), Err(NotLearner)),
        (with_learner, &[1, 2], Promote(3), Err(NoSuchMember)),
        (with_learner, &[1], Remove(2), Ok(())),
        (three, &[1, 2, 3], Remove(1), Ok(())),
        // The member that is down can be removed, but the healthy ones cannot.
        (three, &[1, 2], Remove(3), Ok(())),
        (three, &[1, 2], Remove(2), Err(Unhealthy)),
        (three, &[1, 2, 3], Remove(9), Err(NoSuchMember)),
        (one, &[1], Remove(1), Err(NotEnoughStarted)),
        (
            &[member(1), unstarted(2)],
            &[1],
            Remove(1),
            Err(NotEnoughStarted),
        ),
        (&[member(1), unstarted(2)], &[1], Remove(2), Ok(())),
        (three, &[1, 2, 3], Update(no_urls(2)), Ok(())),
        (
            three,
            &[1],
            Update(Member { id: 2, ..member(3) }),
            Err(UrlTaken),
        ),
        (three, &[1], Update(member(9)), Err(NoSuchMember)),
        (three, &[1], Publish(member(9)), Err(NoSuchMember)),
    ];
    for (members, active, change, expected) in cases {
        let members = Members::initial(7, members);
        let case = format!("{change:?} of {members:?} with {active:?}");
        let back = Change::from_bytes(&change.to_bytes());
        assert_eq!(back.as_ref(), Some(&change));
        let planned = members.plan(change, &peer_health(active), Policy::default());
        assert_eq!(planned.map(|_| ()), expected, "{case}");
    }
}

#[test]
fn non_strict_policy_allows_quorum_loss_but_keeps_last_voter() {
    let members = Members::initial(7, &[member(1), unstarted(2), learner(3)]);
    let policy = Policy {
        is_strict: false,
        learners_max: 2,
    };
    let plan = |change| members.plan(change, &peer_health(&[1]), policy).map(|_| ());
    assert_eq!(plan(Change::Add(member(4))), Ok(()));
    assert_eq!(plan(Change::Add(learner(4))), Ok(()));
    assert_eq!(plan(Change::Remove(1)), Ok(()));
    assert_eq!(plan(Change::Promote(3)), Err(Refused::NotInSync));
    let last = Members::initial(7, &[member(1)]);
    let planned = last.plan(Change::Remove(1), &peer_health(&[1]), policy);
    assert_eq!(planned, Err(Refused::NotEnoughStarted));
}

/// A new connection may drop again just as quickly.
#[test]
fn recently_connected_member_does_not_count_toward_quorum() {
    let members = Members::initial(7, &[member(1), member(2), member(3)]);
    let health = PeerHealth {
        steady: [1, 2].into(),
        ..peer_health(&[1, 2, 3])
    };
    let plan = |change| members.plan(change, &health, Policy::default()).map(drop);
    assert_eq!(plan(Change::Add(member(4))), Err(Refused::Unhealthy));
    assert_eq!(plan(Change::Remove(2)), Err(Refused::Unhealthy));
    assert_eq!(plan(Change::Remove(3)), Ok(()));
}

#[test]
fn removed_id_cannot_be_reused() {
    let mut members = Members::initial(7, &[member(1)]);
    members.removed.push(2);
    let planned = members.plan(
        Change::Add(member(2)),
        &peer_health(&[1]),
        Policy::default(),
    );
    assert_eq!(planned, Err(Refused::IdTaken));
}

/// Updating a learner's URLs must not silently promote it.
#[test]
fn update_does_not_promote_learner_etcd_21694() {
    let members = Members::initial(7, &[member(1), learner(2)]);
    for change in [Change::Update(member(2)), Change::Publish(member(2))] {
        let planned = members.plan(change, &peer_health(&[1]), Policy::default());
        let planned = planned.unwrap();
        let entry = ConfChangeV2::parse_from_bytes(&planned).unwrap();
        let kind = entry.changes[0].get_change_type();
        assert_eq!(kind, ConfChangeType::AddLearnerNode);
        assert!(Member::decode(entry.context).unwrap().is_learner);
    }
}

#[test]
fn rejection_codes_round_trip() {
    for number in 0..9 {
        assert_eq!(Refused::from_code(number) as u64, number);
    }
    assert_eq!(Refused::from_code(99), Refused::Busy);
}
