//! The queue of each partition, which keeps its writes in order through the stages and the commit.
//!
//! Each partition has two tasks. The first passes writes through the stages. A stage works on many
//! writes at once, but releases them in the order in which they arrived. The second task commits
//! them in that order. When it falls behind, the first stops taking writes, the queue fills up, and
//! further writes are rejected as overloaded.

use super::backend::Keyspace;
use super::ordered::{Job, QUEUED_MAX, TOGETHER_MAX, commit_in_order};
use super::pipeline::{Pipeline, Rejection, Stage};
use super::request::{DataError, Outcome, WriteRequest};
use super::router::Router;
use futures_util::future::ready;
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

/// The maximum number of one partition's writes in one stage.
const IN_STAGE_MAX: usize = 64;
/// How long a stage may take for one write.
const STAGE_TIMEOUT: Duration = Duration::from_secs(10);

/// The queues of a pipeline, by partition ID.
pub(crate) struct Queues {
    pipeline: Pipeline,
    queues: Mutex<HashMap<u64, mpsc::Sender<Job>>>,
}

impl Queues {
    /// Returns `None` for a pipeline without stages.
    pub(crate) fn new(pipeline: Pipeline) -> Option<Self> {
        if pipeline.0.is_empty() {
            return None;
        }
        Some(Self {
            pipeline,
            queues: Mutex::default(),
        })
    }

    /// Queues a write and waits for its outcome.
    pub(crate) async fn submit<K: Keyspace>(
        &self,
        router: &Router<K>,
        request: WriteRequest,
    ) -> Result<Outcome, DataError> {
        let pending = router.begin(request)?;
        let route = router.route(&pending.retry, pending.batch.bounds()).await?;
        let partition = route.partition;

        let (job, awaited) = Job::new(pending);
        if self
            .find_or_start_queue(router, partition)
            .try_send(job)
            .is_err()
        {
            return Err(DataError::Overloaded(format!(
                "the pipeline of partition {partition} has {QUEUED_MAX} writes waiting: retry later"
            )));
        }

        awaited.outcome().await
    }

    /// Returns a partition's queue, and starts its tasks if they are not running.
    fn find_or_start_queue<K: Keyspace>(
        &self,
        router: &Router<K>,
        partition: u64,
    ) -> mpsc::Sender<Job> {
        let mut queues = self.queues.lock();
        if let Some(queue) = queues.get(&partition).filter(|queue| !queue.is_closed()) {
            return queue.clone();
        }

        // This is also the time to drop the queues of partitions that no longer exist. Their tasks
        // end when they have drained those queues.
        let stored = router.cached();
        queues.retain(|id, _| stored.configuration.find(*id).is_ok());

        let (queue, queued) = mpsc::channel(QUEUED_MAX);
        let (staged, to_commit) = mpsc::channel(2 * TOGETHER_MAX);
        crate::runtime::task::spawn(run_stages(self.pipeline.clone(), partition, queued, staged));
        crate::runtime::task::spawn(commit_all(router.clone(), to_commit));
        queues.insert(partition, queue.clone());
        queue
    }
}

/// Passes the writes from `queued` through all stages, and sends those that remain to `staged`.
async fn run_stages(
    pipeline: Pipeline,
    partition: u64,
    queued: mpsc::Receiver<Job>,
    staged: mpsc::Sender<Job>,
) {
    let mut jobs = ReceiverStream::new(queued).boxed();
    for (name, stage) in pipeline.0 {
        let name: Arc<str> = name.into();
        let passing =
            jobs.map(move |job| pass(name.clone(), stage.clone(), partition, job).boxed());
        // `buffered` yields the results in the order of the inputs.
        jobs = passing.buffered(IN_STAGE_MAX).filter_map(ready).boxed();
    }

    while let Some(job) = jobs.next().await {
        if staged.send(job).await.is_err() {
            return;
        }
    }
}

/// Passes a write through one stage, and returns it for the next. Returns `None` after replying to
/// the client if the stage rejected the write, timed out or removed all its keys.
async fn pass(name: Arc<str>, stage: Arc<dyn Stage>, partition: u64, mut job: Job) -> Option<Job> {
    let processing = stage.process(partition, &mut job.pending.batch);
    let processed = tokio::time::timeout(STAGE_TIMEOUT, processing).await;
    let timed_out = |_| Err(Rejection::Overloaded("timed out".to_owned()));
    let result = match processed.unwrap_or_else(timed_out) {
        Ok(()) if !job.pending.batch.pairs.is_empty() => return Some(job),
        Ok(()) => Ok(Outcome::default()),
        Err(Rejection::Invalid(why)) => Err(DataError::Rejected(format!("stage {name}: {why}"))),
        Err(Rejection::Overloaded(why)) => {
            Err(DataError::Overloaded(format!("stage {name}: {why}")))
        }
    };

    let Job { pending, reply } = job;
    reply.send(&pending, result);
    None
}

/// Commits the writes from `staged` in order.
async fn commit_all<K: Keyspace>(router: Router<K>, mut staged: mpsc::Receiver<Job>) {
    let mut jobs = Vec::new();
    while staged.recv_many(&mut jobs, TOGETHER_MAX).await > 0 {
        commit_in_order(&router, std::mem::take(&mut jobs)).await;
    }
}
