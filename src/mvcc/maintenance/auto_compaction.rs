//! Automatic compaction: decides when to compact, and to which revision.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::mvcc::keyspace::retention::Progress;
use crate::mvcc::publish::Publisher;
use crate::mvcc::tenant::policy::Sampling;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Request};
use crate::store::{Batch, Consistency, Op, View};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::sync::Arc;
use std::time::Duration;

/// The metadata record that maps times to revisions. It is a sequence of [`Sample`]s.
const META_SAMPLES: &str = "compaction samples";
/// The interval of revision-based auto-compaction.
const REVISION_INTERVAL: Duration = Duration::from_secs(300);
/// Periodic compaction samples the revision ten times per retention period, within the interval
/// limits below.
const PERIODIC_SAMPLES: u32 = 10;
const MIN_SAMPLE_INTERVAL: Duration = Duration::from_millis(100);
const MAX_SAMPLE_INTERVAL: Duration = Duration::from_secs(300);
/// Maximum number of samples per retention period, regardless of its length and of how often the
/// keyspace is opened.
const SAMPLES_MAX: i64 = 100;
/// The encoded size of one sample.
const SAMPLE_BYTES: usize = 16;

/// The automatic compaction policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AutoCompaction {
    /// Never compact automatically.
    Off,
    /// Compact revisions older than this.
    Periodic(Duration),
    /// Keep only this many of the latest revisions.
    Revisions(i64),
}

/// The latest revision at some time. Periodic compaction finds the age of revisions from these.
#[derive(Clone, Copy)]
struct Sample {
    /// The time on the keyspace clock, in Unix milliseconds.
    at_ms: i64,
    revision: i64,
}

/// Runs automatic compaction according to `mode` while this server is the leader.
pub(crate) async fn compact_automatically(
    mut job: Job,
    sequencer: Handle,
    publisher: Arc<Publisher>,
    mode: AutoCompaction,
    sampling: Sampling,
) {
    let interval = match mode {
        AutoCompaction::Off => return,
        AutoCompaction::Revisions(_) => REVISION_INTERVAL,
        AutoCompaction::Periodic(age) => {
            (age / PERIODIC_SAMPLES).clamp(MIN_SAMPLE_INTERVAL, MAX_SAMPLE_INTERVAL)
        }
    };

    while job.wait_to_lead().await {
        match compact_old(&job, &sequencer, &publisher, mode, sampling).await {
            // A client or another server may have compacted further.
            Ok(()) | Err(Error::Compacted) => {}
            Err(Error::Stopped | Error::InstanceDeleted) => return,
            Err(error) => tracing::warn!(%error, "automatic compaction failed"),
        }
        tokio::time::sleep(interval).await;
    }
}

/// Compacts the revisions that `mode` no longer retains, if there are any.
async fn compact_old(
    job: &Job,
    sequencer: &Handle,
    publisher: &Publisher,
    mode: AutoCompaction,
    sampling: Sampling,
) -> Result<()> {
    let state = publisher.state();
    let revision = match mode {
        AutoCompaction::Off => return Ok(()),
        AutoCompaction::Revisions(keep) => state.revision - keep,
        // There is no history to compact, so the samples need not be read.
        AutoCompaction::Periodic(_)
            if sampling == Sampling::AcrossOpens && state.revision <= state.compacted =>
        {
            0
        }
        AutoCompaction::Periodic(age) => {
            sample_and_find_old_revision(job, publisher, age, sampling).await?
        }
    };

    if revision > publisher.state().compacted.max(0) {
        let request = Call::internal(Request::Compact(revision));
        sequencer.submit(request).await?;
        tracing::info!(revision, "compacted automatically");
    }
    Ok(())
}

/// Returns the latest revision known to be at least `age` old, or 0 if there is none. Also samples
/// the current revision if it has changed.
async fn sample_and_find_old_revision(
    job: &Job,
    publisher: &Publisher,
    age: Duration,
    sampling: Sampling,
) -> Result<i64> {
    let Job { store, layout, .. } = job;
    let key = layout.meta(META_SAMPLES);
    let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
    let record = view.get(&key).await?.unwrap_or_default();
    let now_ms = publisher.clock.now_ms();
    let age_ms = age.as_millis() as i64;
    let since_ms = match sampling {
        Sampling::SinceOpen => publisher.clock.started_ms(),
        Sampling::AcrossOpens => i64::MIN,
    };

    // Drop samples of compacted revisions, and those of a future time or revision, which come from
    // a wrong clock or from before a restore.
    let uncompacted = state.compacted + 1..=state.revision;
    let is_valid =
        |sample: &Sample| sample.at_ms <= now_ms && uncompacted.contains(&sample.revision);
    let mut samples = Vec::from_iter(decode_samples(&record).filter(is_valid));

    // Suppose that `age` is an hour, it is 12:00, and there are samples from 10:54, 10:58 and
    // 11:04. The first two are old, and the result is the revision from 10:58.
    let is_old = |sample: &Sample| sample.at_ms <= now_ms - age_ms;
    let usable = &samples[samples.partition_point(|sample| sample.at_ms < since_ms)..];
    let old_sample = usable.iter().copied().rfind(is_old);
    let old_revision = old_sample.map_or(0, |sample| sample.revision);

    let last_revision = usable
        .last()
        .map_or(state.compacted, |sample| sample.revision);
    let last_ms = samples.last().map_or(i64::MIN, |sample| sample.at_ms);
    let is_sample_due = last_ms <= now_ms - age_ms / SAMPLES_MAX;
    if state.revision > last_revision && is_sample_due {
        // Samples from before `since_ms` stay in the record, because a server that has had the
        // instance open for longer can use them. Of the old samples, only the newest is needed.
        let newest_old = samples.iter().rposition(is_old);
        samples.drain(..newest_old.unwrap_or(0));
        samples.push(Sample {
            at_ms: now_ms,
            revision: state.revision,
        });
        save_samples(job, &view, key, &samples).await?;
    }
    Ok(old_revision)
}

/// Decodes the record that [`save_samples`] writes.
fn decode_samples(record: &[u8]) -> impl Iterator<Item = Sample> {
    let (samples, _) = record.as_chunks::<SAMPLE_BYTES>();
    samples.iter().map(|sample| {
        let mut encoded = sample.as_slice();
        Sample {
            at_ms: encoded.get_i64(),
            revision: encoded.get_i64(),
        }
    })
}

/// Writes the samples to the record at `key`. A failed write is only logged.
async fn save_samples(job: &Job, view: &View, key: Bytes, samples: &[Sample]) -> Result<()> {
    let mut record = BytesMut::with_capacity(samples.len() * SAMPLE_BYTES);
    for sample in samples {
        record.put_i64(sample.at_ms);
        record.put_i64(sample.revision);
    }

    let progress = Progress::load(view, &job.layout).await?;
    let batch = Batch {
        id: job.batch_id(),
        // The progress record is deleted with the instance, so this guard prevents writing to a
        // deleted instance.
        guard: Some(Progress::guard(progress, &job.layout)),
        ops: vec![Op::Set(key, record.freeze())],
    };
    if let Err(error) = job.store.apply(batch).await {
        tracing::debug!(%error, "failed to record a revision sample; retrying at the next interval");
    }
    Ok(())
}
