//! Decodes gzip and zstd streams, which may consist of several members and be padded with zeros.

use super::{Input, unpack_error};
use flate2::bufread::GzDecoder;
use std::io::{self, BufRead, BufReader, Read};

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
}

/// The decoder of one gzip member or zstd frame. Concatenated files have several of them.
enum Member {
    Gzip(Box<GzDecoder<BufReader<Input>>>),
    Zstd(zstd::Decoder<'static, BufReader<Input>>),
}

impl Member {
    fn new(format: Format, input: BufReader<Input>) -> io::Result<Self> {
        Ok(match format {
            Format::Gzip => Self::Gzip(Box::new(GzDecoder::new(input))),
            Format::Zstd => {
                let mut decoder = zstd::Decoder::with_buffer(input)?.single_frame();
                decoder.window_log_max(ZSTD_WINDOW_LOG_MAX)?;
                Self::Zstd(decoder)
            }
        })
    }

    /// Returns the member that follows this finished one, if there is one.
    fn next(self) -> io::Result<Option<Self>> {
        let (format, mut input) = match self {
            Self::Gzip(decoder) => (Format::Gzip, decoder.into_inner()),
            Self::Zstd(decoder) => (Format::Zstd, decoder.finish()),
        };

        // Tapes and `dd conv=sync` fill the last block with zeros.
        loop {
            let buffer = input.fill_buf()?;
            match buffer.iter().take_while(|byte| **byte == 0).count() {
                0 if buffer.is_empty() => return Ok(None),
                0 => return Self::new(format, input).map(Some),
                zeros => input.consume(zeros),
            }
        }
    }
}

/// Reads the contents of all members. Holds the current one, or `None` after the last.
pub(super) struct Decoder(Option<Member>);

impl Decoder {
    pub(super) fn new(format: Format, input: Input) -> io::Result<Self> {
        let input = BufReader::with_capacity(BUFFER_BYTES, input);
        Ok(Self(Some(Member::new(format, input)?)))
    }
}

impl Read for Decoder {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = match &mut self.0 {
                None => return Ok(0),
                Some(Member::Gzip(decoder)) => decoder.read(buffer),
                Some(Member::Zstd(decoder)) => decoder.read(buffer),
            };
            let count = count.map_err(unpack_error)?;
            if count > 0 || buffer.is_empty() {
                return Ok(count);
            }
            if let Some(finished) = self.0.take() {
                self.0 = finished.next()?;
            }
        }
    }
}
