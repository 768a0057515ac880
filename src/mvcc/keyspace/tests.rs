use super::*;
use crate::store::{BatchId, is_bulk};
use proptest::prelude::*;

fn layout() -> Layout {
    Layout::new(Bytes::from_static(b"\x01p"))
}

#[test]
fn key_data_is_bulk_and_guarded_metadata_is_not() {
    let layout = layout();
    let is_bulk = |key: Bytes| is_bulk(&key[layout.prefix().len()..]);
    for key in [
        layout.state(),
        layout.leader(),
        layout.counts(),
        layout.writer(7),
    ] {
        assert!(!is_bulk(key.clone()), "{key:?}");
    }
    let revision = Revision { main: 3, sub: 0 };
    let (current, index) = (layout.current(b"a"), layout.index(b"a", revision));
    for key in [current, index, layout.history(revision), layout.blob(1, 0)] {
        assert!(is_bulk(key.clone()), "{key:?}");
    }
}

#[test]
fn attachment_range_covers_exactly_one_lease() {
    let layout = layout();
    let leases = [0, 1, i64::MAX, i64::MIN, -2, -1];
    for lease in leases {
        let (start, end) = layout.attachment_range(lease);
        let is_in = |other: &i64| (&start..&end).contains(&&layout.attachment(*other, b"k"));
        let found: Vec<_> = leases.into_iter().filter(is_in).collect();
        assert_eq!(found, [lease]);
    }
}

fn bytes() -> impl Strategy<Value = Bytes> {
    // Use few distinct bytes, so that keys often contain zeros and are prefixes of each other.
    prop::collection::vec(
        prop_oneof![Just(0u8), Just(1), Just(0xff), any::<u8>()],
        0..12,
    )
    .prop_map(Bytes::from)
}

fn current() -> impl Strategy<Value = Current> {
    let value = prop_oneof![
        bytes().prop_map(Value::Inline),
        (any::<u128>(), any::<u64>())
            .prop_map(|(id, len_bytes)| Value::Blob(BlobRef { id, len_bytes })),
    ];
    let revision = (1..i64::MAX / 2, 0..i64::MAX / 2, any::<u32>());
    (revision, 1..i64::MAX, any::<i64>(), value).prop_map(
        |((create, age, sub), version, lease, value)| Current {
            create_revision: create,
            mod_revision: create + age,
            sub,
            version,
            lease,
            value,
        },
    )
}

proptest! {
    #[test]
    fn records_round_trip(current in current(), key in bytes()) {
        prop_assert_eq!(&Current::decode(current.encode()).unwrap(), &current);
        let at = current.revision();
        let replaced = Some(current.as_replaced());
        let put = Change { key: key.clone(), put: Some(current), replaced: None };
        prop_assert_eq!(&Change::decode(at, put.encode()).unwrap(), &put);
        let deleted = Change { key, put: None, replaced };
        prop_assert_eq!(&Change::decode(at, deleted.encode()).unwrap(), &deleted);
    }

    #[test]
    fn decoders_survive_any_bytes(record in prop::collection::vec(any::<u8>(), 0..64)) {
        let record = Bytes::from(record);
        // Any result is acceptable; only a panic fails the test.
        let _ = Current::decode(record.clone());
        let _ = Change::decode(Revision::first_of(1), record.clone());
        let _ = State::decode(record.clone());
        let _ = LeaseRecord::decode(record.clone());
        let _ = WriterRecord::decode(record.clone());
        let _ = PeerRecord::decode(record.clone());
        let _ = CountsRecord::decode(record.clone());
        let _ = CountsChunk::decode(record.clone());
        let mut key = BytesMut::from(&b"\x01pk"[..]);
        key.put_slice(&record);
        let _ = layout().index_entry(&key.freeze());
    }

    #[test]
    fn the_index_sorts_by_key_then_revision(
        a in (bytes(), 0..i64::MAX, any::<u32>()), b in (bytes(), 0..i64::MAX, any::<u32>()),
    ) {
        let layout = layout();
        let key = |(key, main, sub): &(Bytes, i64, u32)| {
            layout.index(key, Revision { main: *main, sub: *sub })
        };
        prop_assert_eq!(key(&a).cmp(&key(&b)), a.cmp(&b));
        let entry = layout.index_entry(&key(&a)).unwrap();
        prop_assert_eq!(entry, (a.0.clone(), Revision { main: a.1, sub: a.2 }));
    }

    #[test]
    fn ranges_hold_their_keys_and_no_others(key in bytes(), start in bytes(), end in bytes()) {
        let layout = layout();
        let range = KeyRange::new(start, end);
        let inside = |(from, to): (Bytes, Bytes), at: Bytes| from <= at && at < to;
        let version = layout.index(&key, Revision { main: 7, sub: 0 });
        prop_assert_eq!(inside(layout.current_range(&range), layout.current(&key)), range.contains(&key));
        prop_assert_eq!(inside(layout.index_range(&range), version), range.contains(&key));
    }
}

#[test]
fn state_round_trips() {
    let state = State {
        revision: 9,
        compacted: -1,
        no_space: true,
        corrupt: false,
        auth: AuthState::default(),
        batch: BatchId {
            writer: 3,
            sequence: 4,
        },
    };
    assert_eq!(State::decode(state.encode()).unwrap(), state);
    assert_eq!(
        state.encode().len(),
        33,
        "the encoding without auth must keep its original length"
    );
    let mut with_users = state;
    for enabled in [true, false] {
        with_users.auth = AuthState {
            enabled,
            revision: 7,
        };
        assert_eq!(State::decode(with_users.encode()).unwrap(), with_users);
    }
}

#[test]
fn count_records_round_trip() {
    let record = CountsRecord {
        revision: 7,
        token: u128::MAX - 1,
        pieces: 3,
    };
    assert_eq!(CountsRecord::decode(record.encode()).unwrap(), record);
    let chunk = CountsChunk {
        buckets: vec![(Bytes::new(), 0), (Bytes::from_static(b"key"), usize::MAX)],
    };
    assert_eq!(CountsChunk::decode(chunk.encode()).unwrap(), chunk);
    let layout = layout();
    let (start, end) = layout.counts_pieces(9);
    assert_eq!(start, layout.counts_piece(9, 0));
    assert!(layout.counts_piece(9, u32::MAX) < end);
    assert!(end <= layout.counts_piece(10, 0));
    let (_, end) = layout.counts_pieces(u128::MAX);
    assert!(layout.counts_piece(u128::MAX, u32::MAX) < end);
    assert!(end <= layout.subspace(b'n').1);
}

#[test]
fn peer_record_round_trips() {
    let record = PeerRecord {
        token: u128::MAX - 1,
        written_ms: 7,
        name: "one".to_owned(),
        client_urls: vec!["http://a:1".to_owned(), "http://b:2".to_owned()],
        peer_urls: Vec::new(),
    };
    assert_eq!(PeerRecord::decode(record.encode()).unwrap(), record);
    let layout = layout();
    let key = layout.peer(0xfedc);
    assert_eq!(layout.peer_member(&key).unwrap(), 0xfedc);
    let (start, end) = layout.peers();
    assert!(start < key && key < end);
}
