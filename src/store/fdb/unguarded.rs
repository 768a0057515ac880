//! Writes the operations of a batch into a transaction, without conflict ranges for keys that are
//! never guards.

use super::Shared;
use crate::store::packs::Appended;
use crate::store::{Op, is_bulk};
use bytes::Bytes;
use foundationdb::options::TransactionOption;
use foundationdb::{FdbError, Transaction};
use std::borrow::Cow;

/// The keys of an instance that are never used as guards, which are its bulk keys. It holds the
/// instance's prefix, or `None` if the instance is unknown, in which case it contains no key.
pub(super) struct Unguarded(Option<Bytes>);

impl Shared {
    /// Returns the unguarded keys of the instance that contains `guard_key`, if there is a guard.
    pub(super) fn unguarded(&self, guard_key: Option<&[u8]>) -> Unguarded {
        let prefix = guard_key.and_then(|key| self.prefixes.of(key));
        let unguarded = Unguarded(prefix);
        debug_assert!(!guard_key.is_some_and(|key| unguarded.has(key)));
        unguarded
    }
}

impl Unguarded {
    /// Packs the appended keys among `ops`, several to a record.
    pub(super) fn pack<'a>(&self, ops: &'a [Op]) -> Cow<'a, [Op]> {
        match &self.0 {
            Some(prefix) => Appended::new(prefix).pack(ops).into(),
            None => ops.into(),
        }
    }

    fn has(&self, key: &[u8]) -> bool {
        let prefix = self.0.as_deref();
        let key_in_instance = prefix.and_then(|prefix| key.strip_prefix(prefix));
        key_in_instance.is_some_and(is_bulk)
    }

    /// Writes operations into a transaction. Keys that are never guards get no write conflict
    /// range, because resolving those ranges is at least a quarter of a commit's cost to the
    /// cluster.
    pub(super) fn fill(&self, transaction: &Transaction, ops: &[Op]) -> Result<(), FdbError> {
        for op in ops {
            if let Op::Set(key, _) | Op::Clear(key) = op
                && self.has(key)
            {
                transaction.set_option(TransactionOption::NextWriteNoWriteConflictRange)?;
            }
            match op {
                Op::Set(key, value) => transaction.set(key, value),
                Op::Clear(key) => transaction.clear(key),
                Op::ClearRange(start, end) if start < end => transaction.clear_range(start, end),
                Op::ClearRange(..) => {}
            }
        }
        Ok(())
    }
}
