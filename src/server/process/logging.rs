//! Server logging: filtering, formatting and destinations.

use super::library_log;
use super::log_file::{LogFile, Rotation};
use crate::logs::line_queue::LineQueue;
use crate::output::terminal;
use crate::server::settings::{Log, Output};
use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};
use std::fmt::Debug;
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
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

/// How long a thread waits for its line to be written, so that the last line before an exit is not
/// lost. It is far below the election timeout.
const WRITE_TIMEOUT: Duration = Duration::from_millis(200);

/// Installs the global log subscriber.
pub fn start(log: &Log) -> Result<()> {
    start_rotating(log, None)
}

/// Like [`start`], but rotates the log's file.
pub fn start_rotating(log: &Log, rotation: Option<Rotation>) -> Result<()> {
    let files = log
        .outputs
        .iter()
        .filter(|output| matches!(output, Output::File(_)));
    ensure!(
        rotation.is_none() || files.count() == 1,
        "--enable-log-rotation needs exactly one file in --log-outputs"
    );

    // Below the warning level, dependencies log only their own internals. foyer would log every
    // corrupt entry, and the disk cache reports its own failures.
    let filter = EnvFilter::new(format!("warn,foyer=off,kvtool={}", log.level));
    let opened = log
        .outputs
        .iter()
        .map(|output| open(output, rotation, log.json));
    let sinks = Sinks(opened.collect::<Result<_>>()?);
    let builder = tracing_subscriber::fmt()
        .with_ansi(terminal::allows_color() && log.outputs.iter().all(is_terminal))
        .with_env_filter(filter)
        // Internal errors are printed to stderr, which would end the process if stderr is closed.
        .log_internal_errors(false)
        .with_writer(sinks);

    // `init` would also forward the `log` records of every dependency.
    if log.json {
        set_global_default(builder.event_format(Json).finish())?;
    } else {
        set_global_default(builder.finish())?;
    }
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
        let caller = Value::from(caller(metadata));
        let message = Value::from(fields.message);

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
    let file = names.next();
    let directory = names.next();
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

fn is_terminal(output: &Output) -> bool {
    match output {
        Output::Stderr => io::stderr().is_terminal(),
        Output::Stdout => io::stdout().is_terminal(),
        Output::File(_) => false,
    }
}

type Destination = Box<dyn FnMut(&[u8]) -> io::Result<()> + Send>;

/// Opens a destination, and starts the thread that writes to it.
fn open(output: &Output, rotation: Option<Rotation>, is_json: bool) -> Result<Arc<LineQueue>> {
    let mut write: Destination = match output {
        Output::Stderr => Box::new(|lines| io::stderr().write_all(lines)),
        Output::Stdout => Box::new(|lines| io::stdout().write_all(lines)),
        Output::File(path) => {
            let opened = LogFile::open(path, rotation);
            let mut file = opened.with_context(|| format!("cannot log to {}", path.display()))?;
            Box::new(move |lines| file.append(lines))
        }
    };

    let queue = LineQueue::start("kvtool-log", Duration::ZERO, move |lines, dropped| {
        if dropped > 0 {
            write(dropped_notice(dropped, is_json).as_bytes())?;
        }
        write(lines)
    });
    queue.context("cannot start the thread of the log")
}

fn dropped_notice(lines: u64, is_json: bool) -> String {
    let ts = humantime::format_rfc3339_micros(SystemTime::now());
    let text = "dropped lines of this log, because they could not be written";
    if is_json {
        format!(r#"{{"level":"warn","ts":"{ts}","msg":"{text}","lines":{lines}}}"#) + "\n"
    } else {
        format!("{ts}  WARN {text} lines={lines}\n")
    }
}

/// The queues of the log's destinations.
struct Sinks(Vec<Arc<LineQueue>>);

impl<'a> MakeWriter<'a> for Sinks {
    type Writer = &'a Self;

    fn make_writer(&'a self) -> &'a Self {
        self
    }
}

impl Write for &Sinks {
    /// Writes one whole line to all destinations.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        for queue in &self.0 {
            queue.append(line.strip_suffix(b"\n").unwrap_or(line));
        }
        self.flush().map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        for queue in &self.0 {
            queue.flush(WRITE_TIMEOUT);
        }
        Ok(())
    }
}
