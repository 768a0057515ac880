//! Server logging: filtering, formatting and destinations.

use super::library_log;
use super::settings::{Log, Output};
use anyhow::{Context, Result};
use serde_json::{Map, Value};
use std::fmt::Debug;
use std::fs::{File, OpenOptions};
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;
use std::{fmt, io};
use tracing::field::{Field, Visit};
use tracing::subscriber::set_global_default;
use tracing::{Event, Metadata, Subscriber};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::{FormatEvent, FormatFields, Writer};
use tracing_subscriber::fmt::{FmtContext, MakeWriter};
use tracing_subscriber::registry::LookupSpan;

/// The name of events that terminate the process. They get etcd's `fatal` level, which `tracing`
/// lacks.
pub const FATAL: &str = "fatal";

/// Installs the global log subscriber.
pub fn start(log: &Log) -> Result<()> {
    // Below the warning level, dependencies log only their own internals. foyer would log every
    // corrupt entry, and the disk cache reports its own failures.
    let filter = EnvFilter::new(format!("warn,foyer=off,kvtool={}", log.level));
    let opened = log.outputs.iter().map(Sink::open);
    let sinks = Sinks(opened.collect::<Result<_>>()?);
    let lines = tracing_subscriber::fmt()
        .with_ansi(sinks.0.iter().all(Sink::is_terminal))
        .with_env_filter(filter)
        // Internal errors are printed to stderr, which would end the process if stderr is closed.
        .log_internal_errors(false)
        .with_writer(sinks);
    // `init` would also forward the `log` records of every dependency.
    match log.json {
        true => set_global_default(lines.event_format(Json).finish()),
        false => set_global_default(lines.finish()),
    }?;
    library_log::forward(log.level);
    Ok(())
}

/// Formats each event as one line of JSON with etcd's fields.
struct Json;

impl<S, N> FormatEvent<S, N> for Json
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        _: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut fields = Fields::default();
        event.record(&mut fields);
        let metadata = event.metadata();
        let level = match metadata.name() {
            FATAL => FATAL.to_owned(),
            _ => metadata.level().as_str().to_lowercase(),
        };
        let ts = humantime::format_rfc3339_micros(SystemTime::now());
        let (caller, message) = (Value::from(caller(metadata)), Value::from(fields.message));
        write!(
            writer,
            r#"{{"level":"{level}","ts":"{ts}","caller":{caller},"msg":{message}"#
        )?;
        for (name, value) in fields.others {
            write!(writer, ",{}:{value}", Value::from(name))?;
        }
        writeln!(writer, "}}")
    }
}

/// Returns the directory, file and line of the log statement.
fn caller(metadata: &Metadata<'_>) -> String {
    let path = Path::new(metadata.file().unwrap_or_default());
    let mut names = path.iter().rev().map(|name| name.to_string_lossy());
    let (file, directory) = (names.next(), names.next());
    format!(
        "{}/{}:{}",
        directory.unwrap_or_default(),
        file.unwrap_or_default(),
        metadata.line().unwrap_or_default()
    )
}

#[derive(Default)]
struct Fields {
    message: String,
    others: Map<String, Value>,
}

impl Fields {
    fn add(&mut self, field: &Field, value: Value) {
        self.others.insert(field.name().to_owned(), value);
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        let text = format!("{value:?}");
        match field.name() {
            "message" => self.message = text,
            _ => self.add(field, text.into()),
        }
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "message" => value.clone_into(&mut self.message),
            _ => self.add(field, value.into()),
        }
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, value.into());
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, value.into());
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.add(field, value.into());
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, value.into());
    }
}

/// The log destinations.
struct Sinks(Arc<[Sink]>);

enum Sink {
    Stderr,
    Stdout,
    File(File),
}

impl Sink {
    fn open(output: &Output) -> Result<Self> {
        Ok(match output {
            Output::Stderr => Self::Stderr,
            Output::Stdout => Self::Stdout,
            Output::File(path) => {
                let opened = OpenOptions::new().create(true).append(true).open(path);
                Self::File(opened.with_context(|| format!("cannot log to {}", path.display()))?)
            }
        })
    }

    fn is_terminal(&self) -> bool {
        match self {
            Self::Stderr => io::stderr().is_terminal(),
            Self::Stdout => io::stdout().is_terminal(),
            Self::File(_) => false,
        }
    }

    fn write_all(&self, line: &[u8]) -> io::Result<()> {
        match self {
            Self::Stderr => io::stderr().write_all(line),
            Self::Stdout => io::stdout().write_all(line),
            Self::File(file) => (&*file).write_all(line),
        }
    }
}

impl<'a> MakeWriter<'a> for Sinks {
    type Writer = Lines<'a>;

    fn make_writer(&'a self) -> Lines<'a> {
        Lines(&self.0)
    }
}

/// Writes whole lines to all sinks.
struct Lines<'a>(&'a [Sink]);

impl Write for Lines<'_> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut outcome = Ok(line.len());
        for sink in self.0 {
            // A failing sink must not keep the line from the others.
            if let Err(error) = sink.write_all(line) {
                outcome = Err(error);
            }
        }
        outcome
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
