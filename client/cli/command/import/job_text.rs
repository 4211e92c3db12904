//! Maps BOINC's templates to the text of a job file.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use glob::Pattern;
use manyhands_console::failure::Failure;
use manyhands_core::base::limits::{
    DEADLINE_MS_MAX, MEMORY_BYTES_MAX, OUTPUT_BYTES_MAX, QUORUM_MAX, REPLICAS_MAX, STAGES_MAX,
};
use toml::Value;

use super::inputs::{Files, Input};
use super::template::{Fields, Template};

const MIB: f64 = (1 << 20) as f64;

/// BOINC bounds the pages that a program touches. Here its whole stack counts too.
const STACK_MIB: f64 = 16.0;

/// The speed of a slow host, at which a bound on operations becomes one on CPU time.
const OPERATIONS_PER_S: f64 = 1e9;

/// Many applications stop after some CPU time, or adapt to it.
const CLOCK: &str = "clock = \"work\"  # slightly faster without, if no result depends on time\n";

/// The elements that the job file expresses, or that describe what the grid does anyway.
const MAPPED: &str = "\
    command_line min_quorum max_total_results delay_bound rsc_memory_bound rsc_disk_bound \
    rsc_fpops_bound number file_number name file_name open_name physical_name max_nbytes url \
    copy_file generated_locally upload_when_present sticky no_delete report_on_rpc md5_cksum \
    nbytes optional";

/// What replaces the other elements, if anything does.
const REPLACEMENTS: [(&str, &str); 5] = [
    ("target_nresults", "the grid starts `quorum.size` replicas, and more if it needs them"),
    ("max_error_results max_success_results", "`quorum.replicas` bounds all attempts"),
    ("rsc_fpops_est credit", "the grid measures run times and credit"),
    ("no_validate", "replicas must agree on every output; remove this one from `outputs`"),
    ("gzip gzip_when_done gzipped_nbytes", "files are transferred as they are"),
];

const NUMBERS_IGNORED: &str = "the input template's numbers contradict the order of its files. The \
    order counts, as in today's BOINC; old servers used the numbers";

/// A job file.
pub(super) struct Job {
    pub(super) text: String,
    /// What the job file does not express.
    pub(super) notes: Vec<String>,
    pub(super) units: usize,
}

impl Job {
    pub(super) fn new(
        module: &Path,
        input: &Template,
        output: &Template,
        inputs: &[Input],
    ) -> Result<Self, Failure> {
        let name = module.file_stem().unwrap_or_default().to_string_lossy();
        let text = format!("name = {}\nmodule = {}\n{CLOCK}", Value::from(&*name), path(module));
        let mut job = Self { text, notes: unmapped(&[input, output]), units: 1 };
        job.notes.extend(input.has_misleading_numbers().then(|| NUMBERS_IGNORED.to_owned()));
        job.add_limits(&input.settings, output)?;
        let words = words(input.settings.get("command_line").map_or("", String::as_str));
        let args = words.iter().map(|it| it.replace('{', "{{").replace('}', "}}"));
        let outputs = output.outputs().map_err(Failure::bad_input)?;
        let (args, outputs) = (Value::from(args.collect::<Vec<_>>()), Value::from(outputs));
        let mut program = format!("args = {args}\noutputs = {outputs}\n");
        if let optional @ [_, ..] = &output.optional_outputs()[..] {
            _ = writeln!(program, "optional = {}", Value::from(optional.to_vec()));
        }
        job.add_units(inputs, &program)?;
        Ok(job)
    }

    fn add_limits(&mut self, settings: &Fields, output: &Template) -> Result<(), Failure> {
        let get = |name| number(settings, name);
        let sizes = output.file_infos.iter().map(|it| number(it, "max_nbytes").transpose());
        let outputs = sizes.flatten().sum::<Result<f64, _>>()?;
        // Standard output counts as an output too.
        let outputs = (outputs > 0.0).then_some(outputs + MIB);
        let disk = get("rsc_disk_bound")?.into_iter().chain(outputs).reduce(f64::max);
        let (quorum, replicas) = (get("min_quorum")?, get("max_total_results")?);
        let memory = get("rsc_memory_bound")?.map(|it| it / MIB + STACK_MIB);
        let cpu = get("rsc_fpops_bound")?.map(|it| it / OPERATIONS_PER_S);
        let year_s = DEADLINE_MS_MAX.0 / 1_000;
        for (key, value, max, unit) in [
            ("memory", memory, MEMORY_BYTES_MAX >> 20, " MiB"),
            ("quorum.size", quorum, QUORUM_MAX.into(), ""),
            (
                "quorum.replicas",
                replicas.map(|it| it.max(quorum.unwrap_or(2.0))),
                REPLICAS_MAX.into(),
                "",
            ),
            ("limits.deadline", get("delay_bound")?, year_s, " s"),
            ("limits.cpu", cpu, year_s, " s"),
            ("limits.output", disk.map(|it| it / MIB), OUTPUT_BYTES_MAX >> 20, " MiB"),
        ] {
            let Some(wanted) = value.map(f64::ceil) else { continue };
            let max = f64::from(u32::try_from(max).unwrap_or(u32::MAX));
            if wanted > max {
                self.notes
                    .push(format!("`{key}` is its maximum of {max}{unit}, not {wanted}{unit}"));
            }
            let quote = if unit.is_empty() { "" } else { "\"" };
            _ = writeln!(self.text, "{key} = {quote}{}{unit}{quote}", wanted.min(max));
        }
        Ok(())
    }

    /// `program` holds the keys that each stage of a workflow needs.
    fn add_units(&mut self, inputs: &[Input], program: &str) -> Result<(), Failure> {
        let (mut shared, mut varying) = (String::new(), Vec::new());
        for Input { name, files } in inputs {
            let name = Value::from(name.as_str());
            match files {
                Files::Shared(file) => {
                    _ = write!(shared, "\n[[input]]\npath = {name}\nfile = {}\n", path(file));
                }
                Files::PerUnit(files, pattern) => varying.push((name, files, pattern)),
            }
        }
        self.units = varying.first().map_or(1, |(_, files, _)| files.len());
        match &varying[..] {
            [] => self.text.extend([program, &shared]),
            [(name, files, pattern)] => {
                let escaped = files.iter().map(|it| Pattern::escape(&it.to_string_lossy()));
                let list = escaped.map(|it| format!("    {},\n", Value::from(it)));
                let patterns = match pattern {
                    Some(pattern) => Value::from(pattern.as_str()).to_string(),
                    None => format!("[\n{}]", list.collect::<String>()),
                };
                _ = write!(
                    self.text,
                    "{program}env.BOINC_WU_NAME = \"{{workunit}}\"\n{shared}\n\
                     [[input]]\npath = {name}\naxis = \"workunit\"\n\n\
                     [[axis]]\nname = \"workunit\"\nfiles = {patterns}\n"
                );
            }
            // Axes would give every combination of the files, so each unit becomes a stage.
            _ => {
                let lists: Vec<&[PathBuf]> = varying.iter().map(|it| it.1.as_slice()).collect();
                self.text.push_str(&shared);
                for (index, unit) in unit_names(&lists)?.into_iter().enumerate() {
                    let unit = format!("name = \"{unit}\"\nenv.BOINC_WU_NAME = \"{unit}\"");
                    _ = write!(self.text, "\n[[stage]]\n{unit}\n{program}input = [\n");
                    for (name, files, _) in &varying {
                        _ = writeln!(
                            self.text,
                            "    {{ path = {name}, file = {} }},",
                            path(&files[index])
                        );
                    }
                    self.text.push_str("]\n");
                }
            }
        }
        Ok(())
    }
}

/// What the files of one unit have in common.
type Key = fn(&Path) -> Option<&OsStr>;

/// A file whose `key` is missing in another list, if other files are paired by that key.
fn without_partner<'a>(lists: &[&'a [PathBuf]], key: Key) -> Option<&'a PathBuf> {
    let sets = lists.iter().map(|list| list.iter().map(|it| key(it)).collect::<BTreeSet<_>>());
    let common = sets.reduce(|one, other| &one & &other).filter(|it| !it.is_empty())?;
    lists.iter().copied().flatten().find(|it| !common.contains(&key(it)))
}

/// The names of the units, whose files in `lists` share a folder or a file name's stem.
fn unit_names(lists: &[&[PathBuf]]) -> Result<Vec<String>, Failure> {
    let keys: [Key; 2] = [Path::file_stem, |it| it.parent()?.file_name()];
    let names = keys.into_iter().find_map(|key| {
        let keys: Vec<Vec<_>> =
            lists.iter().map(|it| it.iter().map(|it| key(it)).collect()).collect();
        let is_unique = keys[0].iter().collect::<BTreeSet<_>>().len() == keys[0].len();
        (is_unique && keys.iter().all(|it| *it == keys[0])).then(|| keys[0].clone())
    });
    let names = names.ok_or_else(|| {
        let partner = keys.into_iter().find_map(|key| without_partner(lists, key));
        let detail = partner.map(|it| format!(": {} lacks one of the others", it.display()));
        let detail = detail.unwrap_or_default();
        Failure::bad_input(format!("cannot tell which input files belong to the same unit{detail}"))
            .hint("put the files of a unit into one subfolder, or give them the same name")
    })?;
    if names.len() > STAGES_MAX {
        let count = names.len();
        return Err(Failure::bad_input(format!(
            "there are {count} units, but a job file can have only {STAGES_MAX} with several \
             inputs of their own"
        ))
        .hint("import them in parts, or name shared inputs with `--input NAME=FILE`"));
    }
    let names = names.into_iter().map(|it| it.unwrap_or_default().to_string_lossy());
    Ok(names.map(|it| it.replace(|it: char| !it.is_alphanumeric() && it != '-', "_")).collect())
}

fn path(path: &Path) -> Value {
    Value::from(&*path.to_string_lossy())
}

/// BOINC takes 0 for the default.
fn number(fields: &Fields, name: &str) -> Result<Option<f64>, Failure> {
    let Some(text) = fields.get(name) else { return Ok(None) };
    match text.parse::<f64>() {
        Ok(value) if value.is_finite() && value >= 0.0 => Ok(Some(value).filter(|it| *it > 0.0)),
        _ => Err(Failure::bad_input(format!("<{name}> is {text:?}, which is no positive number"))
            .hint("write it like 86400 or 5e8, without a unit or separators")),
    }
}

fn unmapped(templates: &[&Template]) -> Vec<String> {
    let lists = |names: &str, name: &str| names.split(' ').any(|it| it == name);
    let elements = templates.iter().flat_map(|it| {
        it.file_infos.iter().chain(&it.file_refs).chain([&it.settings]).flat_map(Fields::keys)
    });
    let names: BTreeSet<&String> = elements.filter(|name| !lists(MAPPED, name)).collect();
    let note = |name: &String| {
        let found = REPLACEMENTS.iter().find(|(names, _)| lists(names, name));
        let reason = found.map_or("the grid has nothing like it", |(_, text)| text);
        format!("<{name}> is not mapped: {reason}")
    };
    names.into_iter().map(note).collect()
}

/// Splits a command line as BOINC does: only a word's first character can open a quotation.
fn words(line: &str) -> Vec<&str> {
    let (mut words, mut rest) = (Vec::new(), line.trim_start());
    while let Some(first) = rest.chars().next() {
        let (text, split) = match first {
            '"' | '\'' => (&rest[1..], rest[1..].split_once(first)),
            _ => (rest, rest.split_once(char::is_whitespace)),
        };
        let (word, after) = split.unwrap_or((text, ""));
        words.push(word);
        rest = after.trim_start();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_line_is_split_as_by_boinc() {
        let expected = ["-n", "two words", "it\"s", "a\"b", "", "open"];
        assert_eq!(words(" -n \"two words\"\n'it\"s' a\"b '' \"open"), expected);
    }
}
