//! Notices that another running server on FoundationDB has this server's name.
//!
//! Each server keeps raising a count that is stored under its name (see `fdb_wait`). It adds one
//! between two reads, or nothing if its write fails. If the count rises faster, there is a second
//! writer. Both servers notice that, whichever of them leads.

/// How many rises by another writer are needed. One or two can be the last writes of an earlier
/// process of this server.
const RISES_MIN: u32 = 3;
/// After how many reads without such a rise the other server counts as stopped.
const QUIET_READS: u32 = 20;

/// The evidence that another server has the same name.
#[derive(Default)]
pub(super) struct Namesake {
    last_count: Option<u64>,
    rises: u32,
    reads_since_rise: u32,
}

impl Namesake {
    /// Takes the count that the server has read, and returns whether another server raises it too.
    pub(super) fn observe(&mut self, count: u64) -> bool {
        let last_count = self.last_count.replace(count);
        if last_count.is_some_and(|last_count| count > last_count + 1) {
            self.rises = self.rises.saturating_add(1);
            self.reads_since_rise = 0;
        } else if self.reads_since_rise < QUIET_READS {
            self.reads_since_rise += 1;
        } else {
            self.rises = 0;
        }
        self.rises >= RISES_MIN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_and_late_writes_of_one_server_are_no_evidence() {
        let mut namesake = Namesake::default();
        for count in [700, 702, 703, 703, 703, 704, 705, 705, 706] {
            assert!(!namesake.observe(count), "{count}");
        }
    }

    #[test]
    fn a_second_writer_is_reported_until_it_stops() {
        let mut namesake = Namesake::default();
        let reports = [1, 3, 5, 6, 8].map(|count| namesake.observe(count));
        assert_eq!(reports, [false, false, false, false, true]);

        let reports = Vec::from_iter((9..40).map(|count| namesake.observe(count)));
        assert_eq!(reports.first(), Some(&true));
        assert_eq!(reports.last(), Some(&false));
    }
}
