//! Decodes gzip and zstd streams, which may be concatenations of several.

use super::{Input, unpack_error};
use flate2::bufread::MultiGzDecoder;
use std::io::{self, BufReader, Read};

/// Allows the largest window of zstd, which `--long=31` uses and which takes 2 GiB of memory.
const ZSTD_WINDOW_LOG_MAX: u32 = 31;
const BUFFER_BYTES: usize = 128 << 10;

#[derive(Clone, Copy)]
pub(super) enum Format {
    Gzip,
    Zstd,
}

impl Format {
    /// Recognizes the format by the magic number in the first bytes of a stream.
    pub(super) fn of(head: &[u8]) -> Option<Self> {
        match head {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            // The second form is a skippable frame, with which pzstd starts its files.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Some(Self::Zstd),
            _ => None,
        }
    }

    pub(super) fn decoder(self, input: Input) -> io::Result<impl Read + Send + 'static> {
        let input = BufReader::with_capacity(BUFFER_BYTES, input);
        Ok(Decoder(match self {
            Self::Gzip => Box::new(MultiGzDecoder::new(input)),
            Self::Zstd => {
                let mut decoder = zstd::Decoder::with_buffer(input)?;
                decoder.window_log_max(ZSTD_WINDOW_LOG_MAX)?;
                Box::new(decoder)
            }
        }))
    }
}

/// Reports the errors of a library's decoder as corruption.
struct Decoder(Box<dyn Read + Send>);

impl Read for Decoder {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(unpack_error)
    }
}
