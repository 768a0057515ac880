//! Harnesses for the parsers of files, Raft entries and stored records.

use crate::bench::samples::{Resource, samples};
use crate::bolt::{BoltError, Database, Writer};
use crate::files::input::{Input, STDIN};
use crate::mvcc::keyspace::{
    BlobRef, Change, CountsChunk, CountsRecord, Current, Layout, LeaseRecord, PeerRecord, Revision,
    StagedBlob, State, Value, WriterRecord, compression,
};
use crate::server::takeover::wal::Log;
use crate::source::dump::DumpFile;
use crate::store::{Batch, BatchId, Guard, Op, raft};
use bytes::Bytes;
use std::fmt::Debug;
use std::io::{self, Cursor, Write};

const ENTRY_BYTES_MAX: usize = 1 << 20;
const REVISION: Revision = Revision { main: 9, sub: 1 };

/// Reads every record of a bbolt file.
pub fn bbolt(input: &[u8]) -> bool {
    let mut file = tempfile::tempfile().expect("a temporary file");
    file.write_all(input).expect("space for a temporary file");

    let read = Database::open(file, input.len() as u64).and_then(|database| {
        for name in database.buckets()? {
            let bucket = database.bucket(&name)?.expect("a listed bucket exists");
            let mut last = None;
            bucket.walk(|key, _, _| {
                let previous = last.replace(key.to_vec());
                assert!(previous.as_deref() < Some(key));
                Ok::<_, BoltError>(())
            })?;
        }
        Ok(())
    });
    read.is_ok()
}

/// Returns a snapshot that etcd 3.7 saved, which has inline buckets, and a file with branch and
/// overflow pages.
pub(super) fn bbolt_seeds() -> Vec<Vec<u8>> {
    let write = || -> io::Result<Vec<u8>> {
        let mut writer = Writer::new(Cursor::new(Vec::new()))?;
        writer.bucket("key")?;
        for key in 0..=200 {
            writer.put(vec![key], vec![7; if key == 200 { 5000 } else { 10 }])?;
        }
        Ok(writer.finish()?.into_inner())
    };
    let written = write().expect("writing to memory cannot fail");
    vec![include_bytes!("testdata/etcd.db").to_vec(), written]
}

/// Reads one file of etcd's write-ahead log.
pub fn wal(input: &[u8]) -> bool {
    let mut log = Log::default();
    let read = log.read_next(input);
    assert!(log.bytes <= input.len() as u64);
    read.is_ok() && log.bytes > 0
}

/// Returns the start of a log that etcd 3.7 wrote.
pub(super) fn wal_seeds() -> Vec<Vec<u8>> {
    vec![include_bytes!("testdata/etcd.wal").to_vec()]
}

/// Reads the output of `kvtool dump` in any of its formats.
pub(super) fn dump(input: &[u8]) -> bool {
    let Ok(input) = Input::new(Cursor::new(input.to_vec())) else {
        return false;
    };
    let Ok(file) = DumpFile::check(input, STDIN.as_ref(), None, None) else {
        return false;
    };

    // A load relies on this, because it writes while it reads the file again.
    let read = file.read(|_| Ok(()));
    assert!(read.is_ok(), "a checked file is invalid: {read:?}");
    file.records > 0
}

pub(super) fn dump_seeds() -> Vec<Vec<u8>> {
    let record = r#"{"key":"a","value":"\u00e4","mod_revision":2,"lease":"7","lease_ttl":60}"#;
    let lines = format!("{record}\n{record}\n");
    let utf16 = "\u{feff}".encode_utf16().chain(lines.encode_utf16());
    vec![
        utf16.flat_map(u16::to_le_bytes).collect(),
        lines.into(),
        format!("{{\"revision\": 2, \"records\": [\n{record},\n{record}]}}").into(),
        b"revision: 2\nrecords:\n- key: \"a\"\n  value: \"b\"\n  version: 1\n".into(),
    ]
}

/// Decodes the batch in a Raft log entry.
pub fn raft_entry(input: &[u8]) -> bool {
    let Ok(batch) = raft::decode(Bytes::copy_from_slice(input), ENTRY_BYTES_MAX) else {
        return false;
    };
    assert!(batch.ops.iter().map(Op::size_bytes).sum::<usize>() <= ENTRY_BYTES_MAX);

    let again = raft::decode(raft::encode(&batch), ENTRY_BYTES_MAX);
    let again = again.expect("an encoded batch is valid");
    assert_eq!(
        (again.id, again.guard, again.ops),
        (batch.id, batch.guard, batch.ops)
    );
    true
}

pub(super) fn raft_entry_seeds() -> Vec<Vec<u8>> {
    let value = |head: &[u8]| Bytes::from([head, &[7; 40]].concat());
    let guard = |expected| Guard {
        key: "m".into(),
        expected,
    };
    let ops = vec![
        Op::Set("c".into(), value(b"1")),
        Op::Set("h".into(), value(b"23")),
        Op::Set("i".into(), value(b"")),
        Op::Clear("a".into()),
        Op::ClearRange("d".into(), "e".into()),
    ];
    let guards = [None, Some(guard(None)), Some(guard(Some("v".into())))];

    let entry = |guard| {
        let batch = Batch {
            id: BatchId::NOBODY,
            guard,
            ops: ops.clone(),
        };
        raft::encode(&batch).to_vec()
    };
    guards.map(entry).into()
}

/// Decodes a record or an index key of a keyspace. The first byte of the input selects its type.
pub fn keyspace_record(input: &[u8]) -> bool {
    let Some((kind, record)) = input.split_first() else {
        return false;
    };
    let record = Bytes::copy_from_slice(record);
    match kind % 10 {
        0 => round_trip(record, Current::decode, Current::encode),
        1 => round_trip(
            record,
            |bytes| Change::decode(REVISION, bytes),
            Change::encode,
        ),
        2 => round_trip(record, State::decode, State::encode),
        3 => round_trip(record, LeaseRecord::decode, LeaseRecord::encode),
        4 => round_trip(record, WriterRecord::decode, WriterRecord::encode),
        5 => round_trip(record, StagedBlob::decode, StagedBlob::encode),
        6 => round_trip(record, PeerRecord::decode, PeerRecord::encode),
        7 => round_trip(record, CountsRecord::decode, CountsRecord::encode),
        8 => round_trip(record, CountsChunk::decode, CountsChunk::encode),
        _ => {
            let layout = Layout::new(Bytes::new());
            let key = [&b"k"[..], &record].concat().into();
            let encode = |(key, revision): &(Bytes, Revision)| layout.index(key, *revision);
            round_trip(key, |key| layout.index_entry(&key), encode)
        }
    }
}

/// Expands the chunk of a blob, whose length is in the first two bytes of the input. The input also
/// serves as a value, which must survive compression.
pub(super) fn compressed_chunk(input: &[u8]) -> bool {
    let value = Bytes::copy_from_slice(input);
    let again = compression::expand(compression::compress(value.clone()), value.len());
    assert_eq!(again.as_ref(), Ok(&value));

    let Some(length) = input.first_chunk() else {
        return false;
    };
    let length = usize::from(u16::from_be_bytes(*length));
    let Ok(expanded) = compression::expand(value.slice(2..), length) else {
        return false;
    };
    assert_eq!(expanded.len(), length);
    true
}

/// Returns a frame that uses the dictionary, and one with padding.
pub(super) fn compressed_chunk_seeds() -> Vec<Vec<u8>> {
    let seed = |value: Bytes| {
        let length = (value.len() as u16).to_be_bytes();
        [&length[..], &compression::compress(value)].concat()
    };
    [samples(Resource::Pod)[0].clone(), vec![7; 2000].into()]
        .map(seed)
        .into()
}

/// Checks that whatever `decode` accepts is unchanged by encoding and decoding it again.
fn round_trip<T: PartialEq + Debug, E: Debug>(
    record: Bytes,
    decode: impl Fn(Bytes) -> Result<T, E>,
    encode: impl Fn(&T) -> Bytes,
) -> bool {
    let Ok(decoded) = decode(record) else {
        return false;
    };
    let again = decode(encode(&decoded)).expect("an encoded record is valid");
    assert_eq!(again, decoded);
    true
}

pub(super) fn keyspace_record_seeds() -> Vec<Vec<u8>> {
    let current = |value| Current {
        create_revision: 2,
        mod_revision: REVISION.main,
        sub: REVISION.sub,
        version: 3,
        lease: i64::MAX,
        value,
    };
    let inline = current(Value::Inline("value".into()));
    let blob = current(Value::Blob(BlobRef {
        id: 7,
        len_bytes: 100_000,
    }));
    let change = Change {
        key: "key".into(),
        replaced: Some(blob.as_replaced()),
        put: Some(blob),
    };
    let peer = PeerRecord {
        token: 7,
        written_ms: 1,
        name: "a".to_owned(),
        client_urls: vec!["http://a:1".to_owned()],
        peer_urls: Vec::new(),
    };
    let buckets = vec![("".into(), 1), ("key".into(), 1000)];

    // Any bytes are a valid record of a type that has only fixed-width numbers.
    let numbers = |bytes: usize| Bytes::from(vec![1; bytes]);
    let records = [
        inline.encode(),
        change.encode(),
        State::new(BatchId::NOBODY).encode(),
        numbers(24),
        numbers(25),
        numbers(8),
        peer.encode(),
        numbers(28),
        CountsChunk { buckets }.encode(),
        Layout::new(Bytes::new())
            .index(b"a\0b", REVISION)
            .slice(1..),
    ];

    let records = (0_u8..).zip(records);
    let seeds = records.map(|(kind, record)| [&[kind][..], &record].concat());
    seeds.collect()
}
