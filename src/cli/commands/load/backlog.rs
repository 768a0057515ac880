//! Hands the batches of a load to the writer, so that the groups of a service take turns.
//!
//! A dump is sorted, so its batches would keep only one group busy at a time. The reader therefore
//! goes on while any group has no batch waiting, and the batches of the others wait here. With one
//! group, or without a service, no batch ever waits.

use super::input::Entry;
use crate::files::input::TemporaryFile;
use anyhow::{Context, Result};
use indicatif::ProgressBar;
use prost::Message;
use std::collections::VecDeque;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use tokio::sync::mpsc;

/// The number of batches that wait in memory. Further ones go to a temporary file.
const IN_MEMORY_BATCHES_MAX: usize = 32;
/// The size of that file at which the reader waits for the groups.
const FILE_BYTES_MAX: u64 = 4 << 30;

/// A batch as the temporary file has it.
#[derive(Message)]
struct StoredBatch {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Entry>,
}

enum Waiting {
    InMemory(Vec<Entry>),
    InFile { position: u64, length: usize },
}

/// The batches that wait for the writer. All methods block.
pub(super) struct Backlog<'a> {
    /// The batches of each group, in the order of the dump.
    queues: Vec<VecDeque<Waiting>>,
    /// The index of the queue that has sent the last batch.
    last_sent: usize,
    in_memory_batches: usize,
    file: Option<TemporaryFile>,
    dump_path: &'a Path,
    out: &'a mpsc::Sender<Vec<Entry>>,
    bar: &'a ProgressBar,
}

impl<'a> Backlog<'a> {
    pub(super) fn new(
        groups: usize,
        dump_path: &'a Path,
        out: &'a mpsc::Sender<Vec<Entry>>,
        bar: &'a ProgressBar,
    ) -> Self {
        Self {
            queues: (0..groups).map(|_| VecDeque::new()).collect(),
            last_sent: 0,
            in_memory_batches: 0,
            file: None,
            dump_path,
            out,
            bar,
        }
    }

    /// Adds a batch for the group with this index.
    pub(super) fn push(&mut self, group: usize, entries: Vec<Entry>) -> Result<()> {
        let batch = StoredBatch { entries };
        let mut stored = None;
        if self.in_memory_batches == IN_MEMORY_BATCHES_MAX {
            stored = self.store(&batch).ok();
            // Without room in the temporary directory, the load only takes longer.
            if stored.is_none() {
                self.send_all()?;
            }
        }
        self.in_memory_batches += usize::from(stored.is_none());
        self.queues[group].push_back(stored.unwrap_or(Waiting::InMemory(batch.entries)));

        // A writer that has failed has no room, so the reader must find that out by sending.
        loop {
            let have_all_work = self.queues.iter().all(|queue| !queue.is_empty());
            let should_send = have_all_work || self.out.capacity() > 0 || self.out.is_closed();
            if !should_send || !self.send_next()? {
                return Ok(());
            }
        }
    }

    /// Sends all waiting batches.
    pub(super) fn send_all(&mut self) -> Result<()> {
        while self.send_next()? {}
        self.file = None;
        Ok(())
    }

    fn store(&mut self, batch: &StoredBatch) -> io::Result<Waiting> {
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(TemporaryFile::new(self.dump_path)?),
        };
        let position = file.bytes;
        if position >= FILE_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }

        let encoded = batch.encode_to_vec();
        file.write_all(&encoded)?;
        Ok(Waiting::InFile {
            position,
            length: encoded.len(),
        })
    }

    /// Sends the first batch of the next group that has one. Returns `false` if none has.
    fn send_next(&mut self) -> Result<bool> {
        let groups = self.queues.len();
        let next = (0..groups).find_map(|_| {
            self.last_sent = (self.last_sent + 1) % groups;
            self.queues[self.last_sent].pop_front()
        });

        let entries = match next {
            None => return Ok(false),
            Some(Waiting::InMemory(entries)) => {
                self.in_memory_batches -= 1;
                entries
            }
            Some(Waiting::InFile { position, length }) => {
                let read = self.read_back(position, length);
                read.context("cannot read a temporary file")?
            }
        };
        self.bar.inc(entries.len() as u64);
        self.out.blocking_send(entries)?;
        Ok(true)
    }

    fn read_back(&self, position: u64, length: usize) -> Result<Vec<Entry>> {
        let stored = self.file.as_ref().context("it is closed")?;
        let mut encoded = vec![0; length];
        stored.file.read_exact_at(&mut encoded, position)?;
        Ok(StoredBatch::decode(bytes::Bytes::from(encoded))?.entries)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_take_turns_although_the_input_is_sorted() -> Result<()> {
        let batches_per_group = 3 * IN_MEMORY_BATCHES_MAX as u64;
        let directory = tempfile::tempdir()?;
        let path = directory.path().join("dump");
        let (sender, mut receiver) = mpsc::channel(1);
        let bar = ProgressBar::hidden();
        let mut backlog = Backlog::new(2, &path, &sender, &bar);
        let batch = |line: u64| {
            vec![Entry {
                line,
                value: line.to_string().into(),
                ..Entry::default()
            }]
        };

        // The writer is busy, and takes nothing, until the reader has reached the second group.
        for line in 0..batches_per_group {
            backlog.push(0, batch(line))?;
        }
        assert!(backlog.file.is_some());
        let writer = std::thread::spawn(move || {
            Vec::from_iter(std::iter::from_fn(|| receiver.blocking_recv()).flatten())
        });
        for line in 1000..1000 + batches_per_group {
            backlog.push(1, batch(line))?;
        }
        backlog.send_all()?;
        drop(backlog);
        drop(sender);

        let written = writer.join().unwrap_or_default();
        assert!(
            written
                .iter()
                .all(|entry| entry.value == entry.line.to_string())
        );
        let lines = Vec::from_iter(written.iter().map(|entry| entry.line));
        assert_eq!(lines[..3], [0, 1000, 1]);
        let (first, second): (Vec<u64>, Vec<u64>) = lines.iter().partition(|line| **line < 1000);
        assert_eq!(first, Vec::from_iter(0..batches_per_group));
        assert_eq!(second, Vec::from_iter(1000..1000 + batches_per_group));
        Ok(())
    }
}
