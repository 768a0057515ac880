//! Runs the parts of a backup with a paused clock and a store in memory, and without a source.

mod ownership;
mod upkeep;
mod writer;

use super::writer::{Link, Update, Writer};
use super::*;
use crate::client::endpoint::ClientArgs;
use crate::copy::backup::archive::{LOG, path};
use crate::copy::backup::segment::{Mark, Record, sha256};
use crate::copy::backup::{ArchiveError, RecipientArgs};
use crate::error::UsageError;
use crate::pb::mvccpb::KeyValue;
use clap::Parser;
use futures_util::stream::BoxStream;
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    ObjectStoreExt, PutMultipartOptions, PutOptions, PutResult,
};
use parking_lot::Mutex;
use std::pin::pin;

const CLUSTER: u64 = 7;

/// A store whose uploads can be slow or fail.
#[derive(Debug, Default)]
pub(super) struct Store {
    objects: InMemory,
    is_down: Mutex<bool>,
    /// How many seconds the upload of a single segment takes.
    delay: Mutex<f64>,
}

impl std::fmt::Display for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.objects.fmt(f)
    }
}

type Stored<T> = object_store::Result<T>;

#[tonic::async_trait]
impl ObjectStore for Store {
    async fn put_opts(&self, at: &Path, data: PutPayload, how: PutOptions) -> Stored<PutResult> {
        if *self.is_down.lock() {
            return Err(crate::copy::backup::http::failure_of("test")(
                "it is down".into(),
            ));
        }
        let delay = *self.delay.lock();
        if delay > 0.0 && at.as_ref().starts_with(LOG) {
            seconds(delay).await;
        }
        self.objects.put_opts(at, data, how).await
    }

    async fn put_multipart_opts(
        &self,
        at: &Path,
        how: PutMultipartOptions,
    ) -> Stored<Box<dyn MultipartUpload>> {
        self.objects.put_multipart_opts(at, how).await
    }

    async fn get_opts(&self, at: &Path, how: GetOptions) -> Stored<GetResult> {
        self.objects.get_opts(at, how).await
    }

    fn delete_stream(
        &self,
        paths: BoxStream<'static, Stored<Path>>,
    ) -> BoxStream<'static, Stored<Path>> {
        self.objects.delete_stream(paths)
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Stored<ObjectMeta>> {
        self.objects.list(prefix)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Stored<ListResult> {
        self.objects.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, how: CopyOptions) -> Stored<()> {
        self.objects.copy_opts(from, to, how).await
    }
}

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    recipients: RecipientArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// Returns a backup of an empty archive. No test uses its dialer.
pub(super) fn backup() -> (Backup, Arc<Store>) {
    let flags = Flags::parse_from(["test", "--endpoints=unix:///nonexistent"]);
    let store = Arc::<Store>::default();
    let backup = Backup {
        archive: Archive {
            url: "memory://".into(),
            store: store.clone(),
            retries: Arc::default(),
            merged: Arc::default(),
            parent: None,
        },
        dialer: Dialer::new(&flags.client).unwrap(),
        recipients: Arc::new(flags.recipients.load().unwrap()),
        interval: Duration::from_secs(1),
        base_interval: Duration::from_secs(3600),
        keep: None,
        new_cluster: None,
        take_over: None,
        group: None,
        status: Arc::default(),
        stop: SetOnce::new(),
    };
    (backup, store)
}

pub(super) async fn seconds(count: f64) {
    tokio::time::sleep(Duration::from_secs_f64(count)).await;
}

/// Uploads a base for the segments after `last`. The paused clock does not affect a [`Time`], so
/// the base is always 10 seconds old.
async fn upload_base(backup: &Backup, last: &Header) -> Result<Base> {
    let object = format!("{}-0.db.zst", path(BASES, last.number + 1));
    backup.archive.overwrite(&object, "base".into()).await?;
    Ok(Base {
        object,
        sha256: sha256(b"base"),
        revision: last.revision,
        time: Time::from_millis(Time::now().millis() - 10_000),
        first_segment: last.number + 1,
        previous: last.hash.clone(),
        logged_bytes: last.logged_bytes,
        ..Base::default()
    })
}

/// Stores a segment without records, as another backup would.
async fn append(backup: &Backup, mut header: Header) -> Header {
    let segment = backup.encode(&mut header, Vec::new()).await.unwrap();
    assert!(backup.archive.append(&header, segment).await.unwrap());
    header
}

fn successor(last: &Header) -> Header {
    super::pending::Pending::after(last).take(last, false).0
}

/// Starts the first timeline, and returns its segment.
async fn begin(backup: &Backup) -> Header {
    let mut header = Header::default();
    let base = upload_base(backup, &header).await.unwrap();
    (header.number, header.time, header.base) = (1, base.time, Some(base));
    header.timeline = Timeline {
        number: 1,
        first_segment: 1,
        cluster: CLUSTER,
        ..Timeline::default()
    };
    append(backup, header).await
}

/// Starts a timeline, and runs its writer until `script` or the writer ends.
async fn write(backup: &Backup, script: impl AsyncFnOnce(&Link)) -> Result<End> {
    let first = begin(backup).await;
    let (writer, link) = Writer::new(backup, first.clone(), first.base.unwrap());
    let mut writing = pin!(writer.run());
    tokio::select! {
        end = &mut writing => end,
        () = async move { script(&link).await } => writing.await,
    }
}

fn change(revision: i64, bytes: usize) -> KeyValue {
    KeyValue {
        mod_revision: revision,
        value: vec![0; bytes].into(),
        ..KeyValue::default()
    }
}

/// Sends a revision with a value of that size.
async fn put(link: &Link, revision: i64, bytes: usize) {
    let changes = vec![change(revision, bytes)];
    link.send(Update::Record(Record {
        changes,
        ..Record::default()
    }))
    .await;
    link.send(Update::Mark(Mark::at(revision, Time::now())))
        .await;
}

fn last_segment(link: &Link) -> u64 {
    link.progress.borrow().last.number
}

fn metric(backup: &Backup, name: &str) -> Option<f64> {
    let (page, start) = (backup.status.page(), format!("kvtool_backup_{name} "));
    page.lines()
        .find_map(|line| line.strip_prefix(&start)?.parse().ok())
}

#[test]
fn started_backup_retries_everything_but_wrong_usage() {
    use decisions::is_fatal;
    let outage = ArchiveError::store("it is down").into();
    assert!(!is_fatal(&outage, true, false));
    assert!(is_fatal(&outage, false, false) && is_fatal(&outage, true, true));
    let usage = || UsageError::new("wrong");
    assert!(is_fatal(&usage().into(), true, false));
    let nested = crate::copy::upstream::SourceError::from(usage()).context("cannot connect");
    assert!(is_fatal(&nested.into(), true, false));
}

#[test]
fn errors_of_the_source_name_the_break_in_its_history() {
    use crate::copy::backup::error::BackupError;
    use crate::copy::upstream::SourceError;
    use crate::copy::upstream::continuity::Mismatch;
    let cause = |error: SourceError| match BackupError::from(error.context("a")).context("b").kind {
        Kind::Break(cause) => Some(cause),
        _ => None,
    };
    assert_eq!(cause(Mismatch::Cluster.into()), Some(Cause::OtherCluster));
    assert_eq!(cause(Mismatch::Restored.into()), Some(Cause::OtherHistory));
    assert_eq!(cause(SourceError::HistoryGone(1)), Some(Cause::Compacted));
    assert_eq!(cause(SourceError::Fenced(1)), None);
}

#[tokio::test(start_paused = true)]
async fn source_must_repeat_the_last_revision() {
    let (recipients, mut last) = (backup().0.recipients, Header::default());
    let find = async |last: &Header, repeated: Option<Vec<KeyValue>>| {
        let repeated = async {
            match repeated {
                Some(changes) => Ok(changes),
                None => std::future::pending().await,
            }
        };
        changes::find_break(last, repeated, &recipients)
            .await
            .unwrap()
    };
    assert_eq!(find(&last, None).await, None);
    last.fingerprint = changes::fingerprint(&recipients, &[change(4, 9), change(5, 1)]);
    assert_eq!(find(&last, Some(vec![change(5, 1)])).await, None);
    assert_eq!(
        find(&last, Some(vec![change(5, 2)])).await,
        Some(Cause::OtherHistory)
    );
    assert_eq!(find(&last, Some(vec![])).await, Some(Cause::Compacted));
    assert_eq!(find(&last, None).await, Some(Cause::Compacted));
}
