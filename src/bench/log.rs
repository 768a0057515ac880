//! A minimal write-ahead log: the least work that any durable server must do.
//!
//! One thread appends all waiting records and syncs once for the group. The file is preallocated
//! and reused as a ring, so a sync never has to write metadata.

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use std::{
    fs::File,
    io::{self, Write},
    os::unix::fs::FileExt,
    thread,
};
use tokio::sync::{mpsc, oneshot};

/// The size of the log file.
const FILE_BYTES: usize = 64 << 20;
/// The capacity of the record queue. Writers wait when it is full.
const WAITING_MAX: usize = 4096;
/// The limit on bytes per sync, which the last record may exceed.
const SYNCED_BYTES_MAX: usize = 8 << 20;

/// A write that waits for the log thread.
struct Record {
    key: Bytes,
    value: Bytes,
    /// Notified once the key and value have been synced.
    durable: oneshot::Sender<()>,
}

/// A handle to the log thread.
pub struct Log(mpsc::Sender<Record>);

impl Log {
    /// Creates a log in an anonymous temporary file, which disappears when the process exits.
    pub fn open() -> Result<Self> {
        let file = tempfile::tempfile_in(crate::files::input::temp_dir());
        let mut file = file.context("cannot create the log file")?;
        let zeros = vec![0; SYNCED_BYTES_MAX];
        for _ in 0..FILE_BYTES / zeros.len() {
            file.write_all(&zeros)
                .context("cannot preallocate the log file")?;
        }
        file.sync_all().context("cannot sync the log file")?;

        let (log, records) = mpsc::channel(WAITING_MAX);
        thread::Builder::new()
            .name("log".to_owned())
            .spawn(move || write_loop(&file, records))
            .context("cannot start the log thread")?;
        Ok(Self(log))
    }

    /// Appends a key and value, and waits until they are durable.
    pub async fn write(&self, key: Bytes, value: Bytes) -> Result<()> {
        let (durable_sender, durable_receiver) = oneshot::channel();
        let record = Record {
            key,
            value,
            durable: durable_sender,
        };
        // Both fail only after a write error, which the log thread has already reported.
        self.0.send(record).await?;
        Ok(durable_receiver.await?)
    }
}

/// Writes records until the channel closes or the disk fails.
fn write_loop(file: &File, mut records: mpsc::Receiver<Record>) {
    let mut bytes = Vec::new();
    let mut waiters = Vec::new();
    let mut offset = 0;
    while let Some(first) = records.blocking_recv() {
        // Add the records that are already waiting, so that they all share one sync.
        let mut next = Some(first);
        while let Some(record) = next {
            bytes.extend_from_slice(&record.key);
            bytes.extend_from_slice(&record.value);
            waiters.push(record.durable);
            if bytes.len() >= SYNCED_BYTES_MAX {
                break;
            }
            next = records.try_recv().ok();
        }

        if let Err(error) = append(file, &bytes, &mut offset) {
            // Ignore write errors: the terminal may be gone.
            let _ = writeln!(
                io::stderr(),
                "cannot write the bare server's log: {error:#}"
            );
            return;
        }

        bytes.clear();
        for waiter in waiters.drain(..) {
            // The writer may have stopped waiting.
            let _ = waiter.send(());
        }
    }
}

/// Writes and syncs `bytes` at `offset`, wrapping to the start of the file if they do not fit.
fn append(file: &File, bytes: &[u8], offset: &mut usize) -> Result<()> {
    if bytes.len() > FILE_BYTES {
        bail!("{} bytes exceed the size of the log file", bytes.len());
    }
    if *offset + bytes.len() > FILE_BYTES {
        *offset = 0;
    }

    file.write_all_at(bytes, *offset as u64)?;
    file.sync_data()?;
    *offset += bytes.len();
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::future::join_all;

    #[test]
    fn append_is_sequential_and_wraps_around() {
        let file = tempfile::tempfile().unwrap();
        let mut at = 0;
        append(&file, b"one", &mut at).unwrap();
        append(&file, b"two", &mut at).unwrap();
        let mut found = [0; 6];
        file.read_exact_at(&mut found, 0).unwrap();
        assert_eq!(&found, b"onetwo");
        at = FILE_BYTES - 2;
        append(&file, b"new", &mut at).unwrap();
        file.read_exact_at(&mut found, 0).unwrap();
        assert_eq!((&found, at), (b"newtwo", 3));
        assert!(append(&file, &vec![0; FILE_BYTES + 1], &mut at).is_err());
    }

    #[tokio::test]
    async fn all_concurrent_writes_are_acknowledged() {
        let log = Log::open().unwrap();
        let value = Bytes::from(vec![7; 1 << 20]);
        let writes = (0..40).map(|_| log.write(Bytes::from_static(b"key"), value.clone()));
        assert!(join_all(writes).await.iter().all(Result::is_ok));
    }
}
