//! The log, on standard error. Its fields may quote other machines, so they have no control codes.

use std::io::{self, Write};

use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::MakeExt as _;
use tracing_subscriber::fmt::format::debug_fn;

use crate::terminal::{Terminal, escape_json, plain_lines};

/// Logs warnings, or what `MANYHANDS_LOG` asks for, such as `info`. The format is text, or one JSON
/// object a line if `MANYHANDS_LOG_FORMAT` is `json`.
pub(crate) fn to_stderr(terminal: Terminal) {
    let filter =
        EnvFilter::try_from_env("MANYHANDS_LOG").unwrap_or_else(|_| EnvFilter::new("warn"));
    let log = tracing_subscriber::fmt().with_env_filter(filter);
    if std::env::var("MANYHANDS_LOG_FORMAT").is_ok_and(|format| format == "json") {
        return log.with_writer(|| JsonLines).json().flatten_event(true).init();
    }
    let fields = debug_fn(|line, field, value| {
        let value = plain_lines(&format!("{value:?}"));
        match field.name() {
            "message" => write!(line, "{value}"),
            name => write!(line, "{name}={value}"),
        }
    });
    let log = log.with_writer(io::stderr).with_ansi(terminal.colour());
    log.fmt_fields(fields.delimited(" ")).init();
}

/// Standard error, for whole lines of JSON.
struct JsonLines;

impl Write for JsonLines {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        io::stderr().write_all(escape_json(&String::from_utf8_lossy(line)).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}
