//! FoundationDB's leave to begin a transaction.
//!
//! A cluster holds up who asks too much, by quotas of tags, priorities and its own load, where read versions
//! are given out. Whoever commits at a version that he knows already asks for none, and nothing would hold him
//! up. So a version is asked for nevertheless, for the next commit while this one is under way.

use foundationdb::{FdbResult, Transaction};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::VecDeque;

/// What was asked for and not used yet: no more than commits were once under way together.
#[derive(Default)]
pub(super) struct Admission(Mutex<VecDeque<BoxFuture<'static, FdbResult<()>>>>);

impl Admission {
    /// Waits for leave to begin one transaction like those that `begin` makes.
    pub(super) async fn wait(&self, begin: impl Fn() -> FdbResult<Transaction>) -> FdbResult<()> {
        let asked = self.0.lock().pop_front();
        let is_given = match asked {
            Some(asked) => asked.await.is_ok(),
            None => false,
        };
        if !is_given {
            ask(begin()?).await?;
        }
        let next = ask(begin()?);
        self.0.lock().push_back(next);
        Ok(())
    }
}

/// The question is on its way when this returns.
fn ask(transaction: Transaction) -> BoxFuture<'static, FdbResult<()>> {
    let version = transaction.get_read_version();
    Box::pin(async move {
        let version = version.await;
        // It would take its question back.
        drop(transaction);
        version.map(drop)
    })
}
