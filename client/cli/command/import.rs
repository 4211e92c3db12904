//! `manyhands import`: write a job file from the job description of another system.

mod inputs;
mod job_text;
mod template;

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{self, Path, PathBuf};

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::base::text::decode;
use manyhands_os::advice;

use self::job_text::Job;
use self::template::Template;
use crate::plural::counted;

const TEMPLATE_BYTES_MAX: u64 = 4 << 20;

/// Write a job file from the templates of a BOINC application
#[derive(Debug, Args)]
#[command(after_help = EXAMPLE)]
pub(crate) struct Import {
    #[command(subcommand)]
    system: System,
}

const EXAMPLE: &str = "Example: manyhands import boinc app_in app_out inputs --module app";

#[derive(Debug, Subcommand)]
enum System {
    Boinc(Boinc),
}

/// Write a job file from an application's templates and a folder of inputs
#[derive(Debug, Args)]
#[command(after_help = EXAMPLE)]
#[command(override_usage = "manyhands import boinc [OPTIONS] --module <FILE> <INPUT_TEMPLATE>\n\
                            \x20      <OUTPUT_TEMPLATE> [INPUTS]")]
struct Boinc {
    /// The input template
    input_template: PathBuf,
    /// The output template
    output_template: PathBuf,
    /// The folder with the input files
    #[arg(default_value = ".")]
    inputs: PathBuf,
    /// The application, built with `manyhands cc`
    #[arg(long, value_name = "FILE")]
    module: PathBuf,
    /// The file for a logical name, or a folder with one file for each unit
    #[arg(long, value_name = "NAME=PATH", value_parser = assignment)]
    input: Vec<(String, PathBuf)>,
    /// The job file to write, which must not exist
    #[arg(long, value_name = "FILE", default_value = "job.toml")]
    to: PathBuf,
}

fn assignment(text: &str) -> Result<(String, PathBuf), &'static str> {
    let (name, path) = text.split_once('=').ok_or("expected NAME=PATH")?;
    Ok((name.to_owned(), path.into()))
}

impl Import {
    pub(crate) fn run(self, terminal: Terminal) -> Result<(), Failure> {
        let System::Boinc(boinc) = self.system;
        let input = read_template(&boinc.input_template, "workunit")?;
        let output = read_template(&boinc.output_template, "result")?;
        // Paths in a job file are relative to it.
        let is_here =
            boinc.to.parent().is_none_or(|it| it == Path::new("") || it == Path::new("."));
        let locate = |path: &Path| if is_here { Ok(path.to_owned()) } else { path::absolute(path) };
        let given = boinc.input.iter().map(|(name, path)| Ok((name.clone(), locate(path)?)));
        let given = given.collect::<io::Result<Vec<_>>>()?;
        let inputs = inputs::find(&input, &locate(&boinc.inputs)?, &given)?;
        let job = Job::new(&locate(&boinc.module)?, &input, &output, &inputs)?;
        write_new(&boinc.to, &job.text)?;
        for note in &job.notes {
            terminal.note(&format!("warning: {}", plain(note)));
        }
        let path = plain(&boinc.to.display().to_string());
        terminal.line(&format!("wrote {path}, with {}", counted(job.units, "unit")))?;
        terminal.note(&format!("hint: try it with `manyhands check {path} --native PROGRAM`"));
        Ok(())
    }
}

fn read_template(path: &Path, body: &str) -> Result<Template, Failure> {
    let bytes = Mirror::Folder("".into()).read(&path.to_string_lossy(), TEMPLATE_BYTES_MAX);
    let text = decode(bytes.map_err(Failure::bad_input)?).map_err(|it| it.to_string());
    text.and_then(|text| Template::parse(&text, body))
        .map_err(|problem| Failure::bad_input(format!("{}: {problem}", path.display())))
}

fn write_new(path: &Path, text: &str) -> Result<(), Failure> {
    let result = File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes()));
    result.map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => Failure::bad_input(format!("{} exists", path.display()))
            .hint("remove it, or name another file with `--to`"),
        _ => Failure::failed(format!("cannot write {}: {}", path.display(), advice::file(&error))),
    })
}
