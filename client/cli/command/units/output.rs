//! Prints the records of units as a table, as CSV or as JSON.

use std::io::{self, BufWriter, Stdout, Write as _};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, escape_json, plain};
use manyhands_core::base::size::Size;
use manyhands_core::internal::inspect::{last_line, printable, time_text};
use manyhands_core::job::output_layout::guard_formulas;
use manyhands_proto::v1;
use serde::{Serialize, Serializer};

/// A table shortens longer values and messages.
const VALUE_CHARS_MAX: usize = 30;
const MESSAGE_CHARS_MAX: usize = 100;

/// The columns of the CSV that follow the parameters.
const CSV_COLUMNS: [&str; 14] = [
    "state",
    "attempts",
    "hosts",
    "wait_ms",
    "cpu_ms",
    "wall_ms",
    "memory_bytes",
    "output_bytes",
    "ended_at_ms",
    "partial",
    "reused",
    "error",
    "stderr",
    "stdout",
];

/// A unit, as `--json` prints it. What is unknown is null.
#[derive(Serialize)]
pub(crate) struct Row<'a> {
    job: u64,
    stage: Option<&'a str>,
    unit: u32,
    #[serde(serialize_with = "in_order")]
    parameters: (&'a [String], &'a [String]),
    state: &'a str,
    attempts: u32,
    hosts: &'a [u64],
    wait_ms: Option<u64>,
    cpu_ms: Option<u64>,
    wall_ms: Option<u64>,
    memory_bytes: Option<u64>,
    output_bytes: Option<u64>,
    ended_at_ms: Option<u64>,
    partial: bool,
    reused: bool,
    error: Option<&'a str>,
    stderr: Option<&'a str>,
    stdout: Option<&'a str>,
}

fn in_order<S: Serializer>(pairs: &(&[String], &[String]), to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(pairs.0.iter().zip(pairs.1))
}

impl<'a> Row<'a> {
    pub(crate) fn new(names: &'a [String], unit: &'a v1::UnitRecord) -> Self {
        let text = |it: &'a String| (!it.is_empty()).then_some(it.as_str());
        Self {
            job: unit.job,
            stage: text(&unit.stage),
            unit: unit.unit,
            parameters: (names, &unit.values),
            state: &unit.state,
            attempts: unit.attempts,
            hosts: &unit.hosts,
            wait_ms: unit.wait_ms,
            cpu_ms: unit.cpu_ms,
            wall_ms: unit.wall_ms,
            memory_bytes: unit.memory_bytes,
            output_bytes: unit.output_bytes,
            ended_at_ms: unit.ended_at_ms,
            partial: unit.is_partial,
            reused: unit.is_reused,
            error: text(&unit.error),
            stderr: unit.logs.as_ref().and_then(|it| text(&it.stderr)),
            stdout: unit.logs.as_ref().and_then(|it| text(&it.stdout)),
        }
    }
}

/// Writes an array with one element on each line.
pub(super) struct JsonWriter {
    out: BufWriter<Stdout>,
    is_empty: bool,
}

impl JsonWriter {
    pub(super) fn new() -> Self {
        Self { out: BufWriter::new(io::stdout()), is_empty: true }
    }

    pub(super) fn write(&mut self, row: &Row<'_>) -> Result<(), Failure> {
        let start = if std::mem::take(&mut self.is_empty) { "[" } else { "," };
        let json = serde_json::to_string(row).map_err(Failure::failed)?;
        Ok(write!(self.out, "{start}\n{}", escape_json(&json))?)
    }

    pub(super) fn finish(mut self) -> Result<(), Failure> {
        writeln!(self.out, "{}", if self.is_empty { "[]" } else { "\n]" })?;
        Ok(self.out.flush()?)
    }
}

pub(super) struct CsvWriter(csv::Writer<Stdout>);

impl CsvWriter {
    /// Writes the header. A parameter that is named like another column gets braces.
    pub(super) fn new(names: &[String]) -> Result<Self, Failure> {
        let first = ["job", "stage", "unit"];
        let is_taken = |name: &str| first.contains(&name) || CSV_COLUMNS.contains(&name);
        let names =
            names.iter().map(|it| if is_taken(it) { format!("{{{it}}}") } else { it.clone() });
        let mut writer = Self(csv::Writer::from_writer(io::stdout()));
        writer.row(
            first.map(str::to_owned).into_iter().chain(names).chain(CSV_COLUMNS.map(str::to_owned)),
        )?;
        Ok(writer)
    }

    pub(super) fn write(&mut self, unit: &v1::UnitRecord) -> Result<(), Failure> {
        let v1::UnitRecord {
            wait_ms,
            cpu_ms,
            wall_ms,
            memory_bytes,
            output_bytes,
            ended_at_ms,
            ..
        } = *unit;
        let figures = [wait_ms, cpu_ms, wall_ms, memory_bytes, output_bytes, ended_at_ms];
        let hosts = unit.hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        let v1::Logs { stderr, stdout } = unit.logs.clone().unwrap_or_default();
        let cells = [unit.job.to_string(), unit.stage.clone(), unit.unit.to_string()]
            .into_iter()
            .chain(unit.values.iter().cloned())
            .chain([unit.state.clone(), unit.attempts.to_string(), hosts])
            .chain(figures.map(|it| it.map(|it| it.to_string()).unwrap_or_default()))
            .chain([unit.is_partial, unit.is_reused].map(|it| it.to_string()))
            .chain([unit.error.clone(), stderr, stdout]);
        self.row(cells)
    }

    fn row(&mut self, cells: impl Iterator<Item = String>) -> Result<(), Failure> {
        let is_plain = |cell: &str| cell.bytes().all(|it| it.is_ascii_alphanumeric());
        let cells =
            cells.map(|it| if is_plain(&it) { it } else { guard_formulas(&printable(&it)) });
        // A closed pipe must stay recognisable.
        self.0.write_record(cells).map_err(|error| match error.into_kind() {
            csv::ErrorKind::Io(error) => error.into(),
            other => Failure::failed(format!("cannot write the table: {other:?}")),
        })
    }

    pub(super) fn finish(mut self) -> Result<(), Failure> {
        Ok(self.0.flush()?)
    }
}

fn shorten(text: &str, chars_max: usize) -> String {
    let mut short: String = plain(&text.replace('\t', " ")).chars().take(chars_max).collect();
    short.extend((text.chars().count() > chars_max).then_some('…'));
    short
}

/// Prints the units of `job`. Columns without any value are left out.
pub(super) fn print_table(
    terminal: Terminal,
    job: u64,
    list: &v1::UnitList,
) -> Result<(), Failure> {
    if list.units.is_empty() {
        terminal.note(&format!("job {job} has no such units"));
        return Ok(());
    }
    let mut headers = vec!["UNIT".to_owned(), "STAGE".to_owned()];
    headers.extend(list.parameters.iter().map(|it| shorten(it, VALUE_CHARS_MAX)));
    let fixed = ["STATE", "ATTEMPTS", "HOSTS", "WAIT", "CPU", "MEMORY", "OUTPUT", "MESSAGE"];
    headers.extend(fixed.map(str::to_owned));
    let rows: Vec<Vec<String>> =
        list.units.iter().map(|it| cells(it, list.parameters.len())).collect();
    let used: Vec<usize> =
        (0..headers.len()).filter(|at| rows.iter().any(|it| !it[*at].is_empty())).collect();
    let rows: Vec<Vec<String>> =
        rows.iter().map(|row| used.iter().map(|at| row[*at].clone()).collect()).collect();
    terminal.table(&used.iter().map(|at| headers[*at].as_str()).collect::<Vec<_>>(), &rows)
}

fn cells(unit: &v1::UnitRecord, parameters: usize) -> Vec<String> {
    let size = |bytes: Option<u64>| bytes.map(|it| Size(it).to_string()).unwrap_or_default();
    let log = unit.logs.as_ref().and_then(|it| last_line(&it.stderr)).map(printable);
    let message = if unit.cause.is_empty() { log.unwrap_or_default() } else { unit.cause.clone() };
    let hosts = unit.hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let value = |at| {
        unit.values.get(at).map_or_else(String::new, |it: &String| shorten(it, VALUE_CHARS_MAX))
    };
    let mut cells = vec![format!("{}/{}", unit.job, unit.unit), plain(&unit.stage)];
    cells.extend((0..parameters).map(value));
    cells.extend([
        plain(&unit.state),
        if unit.is_reused { "reused".to_owned() } else { unit.attempts.to_string() },
        shorten(&hosts, VALUE_CHARS_MAX),
        time_text(unit.wait_ms, false),
        time_text(unit.cpu_ms, unit.is_partial),
        size(unit.memory_bytes),
        size(unit.output_bytes),
        shorten(message.trim_start_matches("the program "), MESSAGE_CHARS_MAX),
    ]);
    cells
}
