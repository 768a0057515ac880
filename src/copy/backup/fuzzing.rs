//! The fuzz harnesses for the formats of an archive. See `crate::fuzz`.

use super::archive::{BASES, INDEX, LOG, MERGED, Span, number_of, path};
use super::segment::{Base, FORMAT, Header, Mark, Record, Segment, sha256};
use super::{Time, merged};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;

const SPAN: Span = Span { first: 1, last: 2 };

/// Reads the objects through which a restore finds its segments: a name, or the table of a merged
/// object. The table is compressed here, so that mutations get past the decompression.
pub(crate) fn archive_index(input: &[u8]) -> bool {
    let name = String::from_utf8_lossy(input);
    if let Some(span) = Span::of(&name) {
        assert!(span.is_merged() && span.path().as_ref() == name);
    }
    let is_name = [LOG, MERGED, BASES, INDEX].map(|folder| number_of(folder, &name).is_some());

    let table = zstd::encode_all(input, 1).expect("writing to memory cannot fail");
    let line = format!("kvtool-merged {FORMAT} {}\n", table.len());
    let is_object = [[line.as_bytes(), &table].concat(), input.to_vec()].map(|object| {
        let segments = merged::decode(SPAN, &object.clone().into(), true);
        let is_whole = segments.iter().all(Result::is_ok);
        assert!(!is_whole || (segments.len() == 2 && merged::has_table(&object)));
        is_whole
    });
    is_name.contains(&true) || is_object.contains(&true)
}

pub(crate) fn archive_index_seeds() -> Vec<Vec<u8>> {
    let segments = [1, 2].map(|number| segment(number, &[]));
    let table = segments
        .iter()
        .map(|segment| [&segment.lines[..], b"0\n"].concat());
    let table = Vec::from_iter(table).concat();
    let object = merged::encode(segments.into()).expect("writing to memory cannot fail");
    let names = [SPAN.path(), path(INDEX, 7)].map(|name| name.as_ref().into());
    [vec![table, object.concat()], names.into()].concat()
}

/// Reads a header's line and plain records. The hash is added here, so that mutations get past it.
pub(crate) fn archive_segment(input: &[u8]) -> bool {
    let line = input.split(|byte| *byte == b'\n').next().unwrap_or(input);
    let first_line = format!("kvtool-backup {FORMAT} {}\n", sha256(line));
    let object = Bytes::from([first_line.as_bytes(), input].concat());
    let Ok(segment) = Segment::parse("a segment", 1, &object) else {
        return false;
    };
    assert_eq!([&segment.lines[..], &segment.records].concat(), object);

    let mut records = &segment.records[..];
    loop {
        match Record::read(&mut records) {
            Ok(Some(record)) => {
                let mut rewritten = Vec::new();
                record.write(&mut rewritten);
                assert!(Record::read(&mut &rewritten[..]).is_ok_and(|read| read == Some(record)));
            }
            end => return end.is_ok(),
        }
    }
}

pub(crate) fn archive_segment_seeds() -> Vec<Vec<u8>> {
    let mut record = Record::default();
    record.changes.push(KeyValue {
        key: "key".into(),
        mod_revision: 2,
        lease: 7,
        ..KeyValue::default()
    });
    record.ttls.insert(7, 60);
    let mut records = Vec::new();
    record.write(&mut records);

    let Segment { lines, .. } = segment(1, &records);
    let line = lines.splitn(2, |byte| *byte == b'\n').last();
    vec![[line.unwrap_or_default(), &records].concat()]
}

fn segment(number: u64, records: &[u8]) -> Segment {
    let mut header = Header {
        number,
        marks: vec![Mark::at(2, Time::from_millis(1))],
        base: Some(Base::default()),
        ..Header::default()
    };
    Segment {
        lines: header.seal(records).expect("a header has JSON").into(),
        header,
        records: Bytes::copy_from_slice(records),
    }
}
