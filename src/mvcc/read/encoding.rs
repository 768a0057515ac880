//! Encodes items as `KeyValue` messages without building one for each, alone or as the field `kvs`
//! of a `RangeResponse`.

use crate::error::Result;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, compression};
use crate::pb::etcdserverpb::RangeResponse;
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint, encoded_len_varint, int64, key_len};

/// Protobuf field numbers of `RangeResponse.kvs` and of the `KeyValue` fields.
const KVS: u32 = 2;
const KEY: u32 = 1;
const CREATE_REVISION: u32 = 2;
const MOD_REVISION: u32 = 3;
const VERSION: u32 = 4;
const VALUE: u32 = 5;
const LEASE: u32 = 6;

/// Returns the encoded length of an item as a field of the response.
pub(super) fn item_len((key, current): &Item) -> usize {
    field_len(KVS, key_value_len(key, current))
}

fn field_len(tag: u32, length: usize) -> usize {
    key_len(tag) + encoded_len_varint(length as u64) + length
}

/// Returns the encoded length of a `KeyValue`. Empty and zero fields are omitted.
pub(super) fn key_value_len(key: &[u8], current: &Current) -> usize {
    let bytes_field_len = |tag, length| match length {
        0 => 0,
        length => field_len(tag, length),
    };
    let number_field_len = |tag, field: i64| match field {
        0 => 0,
        field => int64::encoded_len(tag, &field),
    };
    bytes_field_len(KEY, key.len())
        + number_field_len(CREATE_REVISION, current.create_revision)
        + number_field_len(MOD_REVISION, current.mod_revision)
        + number_field_len(VERSION, current.version)
        + bytes_field_len(VALUE, current.value.len_bytes() as usize)
        + number_field_len(LEASE, current.lease)
}

/// Encodes `items`, whose values must be in memory, between the other fields of `response`.
pub(super) fn encode(items: &[Item], mut response: RangeResponse) -> Result<Bytes> {
    let items_bytes: usize = items.iter().map(item_len).sum();
    let mut out = BytesMut::with_capacity(response.encoded_len() + items_bytes);
    let begin = RangeResponse {
        header: response.header.take(),
        ..Default::default()
    };

    begin.encode_raw(&mut out);
    for item in items {
        encode_item(item, &mut out)?;
    }
    response.encode_raw(&mut out);
    Ok(out.freeze())
}

/// Appends an item whose value is in memory, as a field of the response.
pub(super) fn encode_item((key, current): &Item, out: &mut BytesMut) -> Result<()> {
    encode_key(KVS, WireType::LengthDelimited, out);
    encode_varint(key_value_len(key, current) as u64, out);
    encode_key_value(key, current, out)
}

/// Appends a `KeyValue` whose value is in memory. A compressed value is expanded directly into `out`.
pub(super) fn encode_key_value(key: &[u8], current: &Current, out: &mut BytesMut) -> Result<()> {
    // prost's encoder would update the `Bytes` reference count, which is usually a CPU cache miss.
    let put_length = |tag, length: usize, out: &mut BytesMut| {
        if length > 0 {
            encode_key(tag, WireType::LengthDelimited, out);
            encode_varint(length as u64, out);
        }
    };
    let put_number = |tag, field: i64, out: &mut BytesMut| {
        if field != 0 {
            int64::encode(tag, &field, out);
        }
    };

    let stored = current.value.held().expect("the value has been loaded");
    let value_bytes = current.value.len_bytes() as usize;
    put_length(KEY, key.len(), out);
    out.put_slice(key);
    put_number(CREATE_REVISION, current.create_revision, out);
    put_number(MOD_REVISION, current.mod_revision, out);
    put_number(VERSION, current.version, out);
    put_length(VALUE, value_bytes, out);
    compression::expand_into(stored, value_bytes, out)?;
    put_number(LEASE, current.lease, out);
    Ok(())
}
