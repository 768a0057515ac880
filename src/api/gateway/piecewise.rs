//! Serializes an encoded protobuf message one nested message at a time.
//!
//! Decoded as a whole, a list of small keys would take about thirty times its size.

use bytes::{Buf, Bytes};
use prost::DecodeError;
use prost::encoding::{DecodeContext, decode_key, decode_varint, skip_field};
use prost_reflect::{DynamicMessage, Kind, MessageDescriptor, SerializeOptions};
use serde::ser::{Error, Serialize, SerializeMap, Serializer};
use std::collections::BTreeMap;

/// Matches etcd's output: field names as in `proto/`, with default values omitted.
const WRITTEN: SerializeOptions = SerializeOptions::new().use_proto_field_name(true);
/// A message of up to this size is decoded as a whole.
const WHOLE_BYTES_MAX: usize = 16 << 10;

/// The type and the encoding of a message.
pub(super) struct Piecewise(pub(super) MessageDescriptor, pub(super) Bytes);

/// The nested messages of each field, by the field's number.
type Nested = BTreeMap<u32, Vec<Piecewise>>;

impl Piecewise {
    /// Returns the nested messages, and a message with the other fields.
    fn split(&self) -> Result<(Nested, DynamicMessage), DecodeError> {
        let Self(message_kind, encoded) = self;
        let mut nested = Nested::new();
        let mut others = Vec::new();
        let mut rest = encoded.clone();
        // `field` and `value` first reach to the end of the message. Once the field has been
        // skipped, they are cut off where `rest` begins.
        while rest.has_remaining() {
            let mut field = rest.clone();
            let (number, wire_type) = decode_key(&mut rest)?;
            let mut value = rest.clone();
            skip_field(wire_type, number, &mut rest, DecodeContext::default())?;

            let descriptor = message_kind
                .get_field(number)
                .filter(|field| !field.is_map());
            if let Some(Kind::Message(kind)) = descriptor.map(|field| field.kind()) {
                // Skip the length that precedes the nested message.
                decode_varint(&mut value)?;
                value.truncate(value.len() - rest.len());
                nested.entry(number).or_default().push(Self(kind, value));
            } else {
                field.truncate(field.len() - rest.len());
                others.extend_from_slice(&field);
            }
        }
        Ok((
            nested,
            DynamicMessage::decode(message_kind.clone(), &others[..])?,
        ))
    }
}

impl Serialize for Piecewise {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self(kind, encoded) = self;
        if encoded.len() <= WHOLE_BYTES_MAX {
            let whole = DynamicMessage::decode(kind.clone(), encoded.clone());
            return whole
                .map_err(Error::custom)?
                .serialize_with_options(serializer, &WRITTEN);
        }

        let (nested, others) = self.split().map_err(Error::custom)?;
        let others = others.serialize_with_options(serde_json::value::Serializer, &WRITTEN);
        let others = others.map_err(Error::custom)?;

        let mut object = serializer.serialize_map(None)?;
        for field in kind.fields() {
            match (nested.get(&field.number()), others.get(field.name())) {
                (Some(items), _) if field.is_list() => {
                    object.serialize_entry(field.name(), items)?
                }
                // A field that is not a list has a single value, the last one.
                (Some(items), _) => object.serialize_entry(field.name(), &items.last())?,
                (None, Some(value)) => object.serialize_entry(field.name(), value)?,
                (None, None) => {}
            }
        }
        object.end()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::gateway::routes;
    use crate::pb::etcdserverpb::response_op::Response;
    use crate::pb::etcdserverpb::{RangeResponse, ResponseHeader, ResponseOp, TxnResponse};
    use crate::pb::mvccpb::KeyValue;
    use prost::Message;

    #[test]
    fn large_message_has_the_same_text_as_if_it_were_decoded_whole() {
        let pair = |value_bytes| KeyValue {
            key: "key".into(),
            value: vec![7; value_bytes].into(),
            lease: -1,
            ..KeyValue::default()
        };
        let range = RangeResponse {
            header: Some(ResponseHeader::default()),
            kvs: [0, 2 * WHOLE_BYTES_MAX, 1].map(pair).into(),
            more: true,
            count: 3,
        };
        let response = Some(Response::ResponseRange(range));
        let txn = TxnResponse {
            header: None,
            succeeded: true,
            responses: vec![ResponseOp { response }, ResponseOp::default()],
        };
        let kind = &routes::method("/v3/kv/txn").unwrap().response;
        let encoded = Bytes::from(txn.encode_to_vec());
        let whole = DynamicMessage::decode(kind.clone(), encoded.clone()).unwrap();
        let mut expected = serde_json::Serializer::new(Vec::new());
        whole
            .serialize_with_options(&mut expected, &WRITTEN)
            .unwrap();
        let text = serde_json::to_vec(&Piecewise(kind.clone(), encoded)).unwrap();
        assert!(text == expected.into_inner());
    }
}
