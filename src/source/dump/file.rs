//! Checks a file to its end, and then reads its records as often as needed.

use super::format::{Format, Role};
use super::json::{self, Place};
use super::object::Object;
use super::record::{Encoding, Record, visit_map};
use super::survey::Survey;
use super::yaml::Translator;
use crate::bolt::is_database;
use crate::error::UsageError;
use crate::files::input::{Input, STDIN, TemporaryFile, forms};
use anyhow::{Context, Result, bail};
use std::io::{self, BufReader, Read, Seek, Write};
use std::path::{Path, PathBuf};

const BUFFER_BYTES: usize = 256 << 10;
/// How much of a pipe is kept in memory. The rest goes to a temporary file.
const IN_MEMORY_BYTES_MAX: usize = 16 << 20;

/// A dump, an export of etcdctl or a map, in which every record is known to be valid.
pub(crate) struct DumpFile {
    pub(crate) path: PathBuf,
    /// The number of records.
    pub(crate) records: u64,
    /// Whether any record may have a lease.
    pub(crate) has_leases: bool,
    /// Whether the file says that `dump --limit` has left keys out.
    pub(crate) is_partial: bool,
    /// The value of `--tenant`, which selects records from a dump of all tenants.
    tenant: Option<String>,
    /// The revision at which the keys were read, if the file has it.
    pub(super) revision: Option<i64>,
    format: Option<Format>,
    is_json: bool,
    loose_encoding: Encoding,
    /// The text of an input that cannot be opened again.
    pipe_copy: Option<PipeCopy>,
}

impl DumpFile {
    /// Reads all of the input that was opened at `path`. This blocks.
    pub(crate) fn check(
        input: Input,
        path: &Path,
        format: Option<Format>,
        tenant: Option<String>,
    ) -> Result<Self> {
        if is_database(input.head()) {
            bail!(UsageError::new(
                "it is a snapshot, not a dump: pipe `kvtool dump --snapshot FILE` into this command"
            ));
        }
        forms::reject_foreign(input.head()).map_err(unreadable)?;
        let text = input.into_text().map_err(unreadable)?;
        let is_json = json::is_json(text.head());

        let is_regular_file = path != Path::new(STDIN) && path.is_file();
        let mut pipe_copy = (!is_regular_file).then(PipeCopy::default);
        let text = Tee {
            text,
            path,
            copy: pipe_copy.as_mut(),
        };
        let mut survey = Survey::new(format);
        let mut has_other_tenants = false;
        visit_objects(Box::new(text), is_json, &mut |object, place| {
            if is_of_other_tenant(object, place, format, tenant.as_deref())? {
                has_other_tenants = true;
                return Ok(());
            }
            survey.add(object, place)
        })?;

        if has_other_tenants && survey.records == 0 {
            bail!(UsageError::new(
                "it has only keys of other tenants than --tenant: to copy those, remove their \
                 field `tenant`"
            ));
        }
        let loose_encoding = survey.conclude()?;
        Ok(Self {
            path: path.to_owned(),
            records: survey.records,
            has_leases: survey.has_leases,
            is_partial: survey.is_partial,
            tenant,
            revision: survey.revision,
            format,
            is_json,
            loose_encoding,
            pipe_copy,
        })
    }

    /// Calls `visit` with each record. This blocks.
    pub(crate) fn read(&self, mut visit: impl FnMut(Record) -> Result<()>) -> Result<()> {
        let text: Box<dyn Read + '_> = match &self.pipe_copy {
            Some(copy) => copy.reader().context("cannot read a temporary file")?,
            None => {
                let reopened = Input::open(&self.path).and_then(Input::into_text);
                Box::new(reopened.map_err(unreadable)?)
            }
        };

        let mut visited: u64 = 0;
        let mut count_and_visit = |record: Record| {
            visited += 1;
            visit(record)
        };
        visit_objects(text, self.is_json, &mut |object, place| {
            if is_of_other_tenant(object, place, self.format, self.tenant.as_deref())? {
                return Ok(());
            }
            let encoding = match Role::of(object, place, self.format)? {
                Role::Document => return Ok(()),
                Role::Map => return visit_map(object, &mut count_and_visit),
                Role::Record(encoding) => encoding,
                Role::LooseRecord => self.loose_encoding,
            };
            count_and_visit(Record::decode(object, encoding)?)
        })?;

        if visited != self.records {
            bail!(UsageError::new(
                "the file has changed while it was read: wait until it is complete"
            ));
        }
        Ok(())
    }
}

/// Returns whether an object is a record of another tenant than the `selected` one. Fails for any
/// record with a tenant if none is selected, because the keys of all would end up in one keyspace.
fn is_of_other_tenant(
    object: &Object<'_>,
    place: Place,
    format: Option<Format>,
    selected: Option<&str>,
) -> Result<bool> {
    if !object.has("tenant") || Role::of(object, place, format)? == Role::Map {
        return Ok(false);
    }
    if selected.is_none() {
        return Err(object.invalid(
            "this is a dump of all tenants: choose one with --tenant, or select its records and \
             remove their field `tenant`",
        ));
    }
    Ok(object.text("tenant")?.as_deref() != selected)
}

fn unreadable(error: io::Error) -> UsageError {
    UsageError::new(error.to_string())
}

fn visit_objects(text: Box<dyn Read + '_>, is_json: bool, visit: json::Visit<'_>) -> Result<()> {
    let text = BufReader::with_capacity(BUFFER_BYTES, text);
    if is_json {
        return json::split(text, visit);
    }
    json::split(BufReader::new(Translator::new(text)), visit)
}

/// What has been read from a pipe.
#[derive(Default)]
struct PipeCopy {
    start: Vec<u8>,
    rest: Option<TemporaryFile>,
}

impl PipeCopy {
    fn append(&mut self, bytes: &[u8], path: &Path) -> io::Result<()> {
        if self.start.len() < IN_MEMORY_BYTES_MAX {
            self.start.extend_from_slice(bytes);
            return Ok(());
        }

        let rest = match &mut self.rest {
            Some(rest) => rest,
            none => none.insert(TemporaryFile::new(path)?),
        };
        rest.write_all(bytes)
    }

    fn reader(&self) -> io::Result<Box<dyn Read + '_>> {
        let start = self.start.as_slice();
        let Some(rest) = &self.rest else {
            return Ok(Box::new(start));
        };

        let mut file = &rest.file;
        file.rewind()?;
        Ok(Box::new(start.chain(file)))
    }
}

/// Passes text on, and adds it to a copy if there is one.
struct Tee<'a> {
    text: Input,
    path: &'a Path,
    copy: Option<&'a mut PipeCopy>,
}

impl Read for Tee<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.text.read(buffer)?;
        if let Some(copy) = &mut self.copy {
            copy.append(&buffer[..count], self.path)?;
        }
        Ok(count)
    }
}
