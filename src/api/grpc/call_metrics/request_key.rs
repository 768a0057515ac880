//! Finds the key of a KV request, for the log of slow requests.

use prost::encoding::{WireType, decode_key, decode_varint};

/// Field numbers in the requests of the KV service.
const KEY: u32 = 1;
const RANGE_END: u32 = 2;
const COMPARE: u32 = 1;
const COMPARE_KEY: u32 = 3;
/// The `success` and `failure` lists of a transaction.
const BRANCHES: [u32; 2] = [2, 3];
/// The methods of the operations of a transaction, by field number.
const OPS: [(u32, &str); 3] = [(1, "Range"), (2, "Put"), (3, "DeleteRange")];

/// Returns the key and the range end in the start of a request to the KV `method`. The key of a
/// transaction is that of its first compare, or else of its first operation.
pub(super) fn find<'a>(method: &str, request: &'a [u8]) -> Option<(&'a [u8], Option<&'a [u8]>)> {
    match method {
        "Range" | "DeleteRange" => Some((field(request, KEY)?, field(request, RANGE_END))),
        "Put" => Some((field(request, KEY)?, None)),
        "Txn" => match field(request, COMPARE) {
            Some(compare) => Some((field(compare, COMPARE_KEY)?, None)),
            None => {
                let op = BRANCHES.iter().find_map(|branch| field(request, *branch))?;
                let key_of_op = |(number, method): &(u32, &str)| find(method, field(op, *number)?);
                OPS.iter().find_map(key_of_op)
            }
        },
        _ => None,
    }
}

/// Returns the first length-delimited field `number`, or as much of it as `message` has.
fn field(mut message: &[u8], number: u32) -> Option<&[u8]> {
    loop {
        let (field_number, kind) = decode_key(&mut message).ok()?;
        // This is the value of a varint field, or the length of a length-delimited one.
        let length = decode_varint(&mut message).ok()?;
        match kind {
            WireType::Varint => {}
            WireType::LengthDelimited => {
                let (bytes, rest) = message.split_at(length.min(message.len() as u64) as usize);
                if field_number == number {
                    return Some(bytes);
                }
                message = rest;
            }
            _ => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::*;
    use prost::Message;

    #[test]
    fn key_is_found_in_each_method_and_in_a_partial_request() {
        let range = RangeRequest {
            key: "a".into(),
            range_end: "b".into(),
            ..RangeRequest::default()
        };
        let (key, end) = (&b"a"[..], &b"b"[..]);
        assert_eq!(
            find("Range", &range.encode_to_vec()),
            Some((key, Some(end)))
        );
        let put = PutRequest {
            key: "a".into(),
            value: vec![7; 1000].into(),
            ..PutRequest::default()
        };
        assert_eq!(find("Put", &put.encode_to_vec()), Some((key, None)));
        let request = Some(request_op::Request::RequestPut(put));
        let mut txn = TxnRequest {
            failure: vec![RequestOp { request }],
            ..TxnRequest::default()
        };
        assert_eq!(find("Txn", &txn.encode_to_vec()[..100]), Some((key, None)));
        txn.compare.push(Compare {
            target: compare::CompareTarget::Mod.into(),
            key: "b".into(),
            ..Compare::default()
        });
        assert_eq!(find("Txn", &txn.encode_to_vec()), Some((end, None)));
        assert_eq!(find("Txn", &[0xff; 20]), None);
    }
}
