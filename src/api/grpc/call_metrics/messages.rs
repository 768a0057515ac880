//! Counts the gRPC messages of a body, whose frames can begin and end anywhere.

use crate::net::transport::framing::PREFIX_BYTES;

/// A position in a body.
#[derive(Debug, Default)]
pub(super) struct MessageCounter {
    /// The number of bytes of the next prefix that have been seen.
    prefix_bytes: usize,
    /// The last four prefix bytes that have been seen. A prefix is a flag and then the length in
    /// four bytes, so this is the length of the message once the prefix is complete.
    length: u32,
    /// The number of bytes of the current message that are still to come.
    left_bytes: usize,
}

impl MessageCounter {
    /// Moves past `data`, and returns the number of prefixes that end in it.
    pub(super) fn count(&mut self, mut data: &[u8]) -> u64 {
        let mut messages = 0;
        // Each round skips what is left of the current message, and takes one byte of a prefix.
        while let Some([byte, rest @ ..]) = data.get(self.left_bytes..) {
            data = rest;
            self.left_bytes = 0;
            self.length = self.length << 8 | u32::from(*byte);
            self.prefix_bytes = (self.prefix_bytes + 1) % PREFIX_BYTES;
            if self.prefix_bytes == 0 {
                self.left_bytes = self.length as usize;
                messages += 1;
            }
        }
        // Any remaining data belongs to the current message.
        self.left_bytes -= data.len();
        messages
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn count_does_not_depend_on_the_frames() {
        let message =
            |length: u32| [&[1], &length.to_be_bytes()[..], &vec![0; length as usize]].concat();
        let body = [3, 0, 300, 0].map(message).concat();
        for size in 1..=body.len() {
            let mut counter = MessageCounter::default();
            assert_eq!(
                body.chunks(size).map(|it| counter.count(it)).sum::<u64>(),
                4
            );
        }
    }
}
