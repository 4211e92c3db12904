//! The benchmarked programs and their inputs.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use manyhands_worker::sandbox::{Content, Input, Outcome, RunReport, Unit};

use super::{Failure, build};

const KERNELS: [&str; 7] =
    ["pi", "lennard-jones", "fft", "sieve", "smith-waterman", "hash", "mandelbrot"];
/// 2^9689 − 1 is prime, so the test runs to completion.
const MERSENNE_P: &str = "9689";
const DEDOPPLER_OPTIONS: [&str; 4] = ["--max-drift", "60", "--snr", "10"];
const OBSERVATION: &str = "examples/dedoppler/data/5-interference.fil";

/// A program with its arguments and inputs, for both native and sandboxed runs.
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) is_kernel: bool,
    /// The unprepared module.
    pub(super) wasm: Vec<u8>,
    /// The native program's arguments, without its name.
    pub(super) args: Vec<String>,
    /// The native program's working directory. Outputs go to its subfolder `out`.
    pub(super) folder: PathBuf,
    pub(super) unit: Unit,
}

/// A run's outputs by name. All variants of a program must produce the same outputs.
pub(super) type Outputs = BTreeMap<String, Vec<u8>>;

/// Loads all cases. Native runs use subfolders of `folder`.
pub(super) fn load_cases(folder: &Path) -> Result<Vec<Case>, Failure> {
    let mut cases = Vec::new();
    for name in KERNELS {
        cases.push(load_case(folder, name, &[], Vec::new())?);
    }
    cases.push(load_case(folder, "mersenne", &[MERSENNE_P], Vec::new())?);
    let observation = fs::canonicalize(build::tasks_folder().join("..").join(OBSERVATION))?;
    let input = Input::new("observation.fil", fs::read(&observation)?);
    let mut dedoppler = load_case(folder, "dedoppler", &DEDOPPLER_OPTIONS, vec![input])?;
    let native = ["--out", "out", &observation.to_string_lossy()].map(str::to_owned);
    dedoppler.args.extend(native);
    cases.push(dedoppler);
    Ok(cases)
}

fn load_case(
    folder: &Path,
    name: &'static str,
    options: &[&str],
    inputs: Vec<Input>,
) -> Result<Case, Failure> {
    let path = build::tasks_folder().join("wasm").join(name).with_extension("wasm");
    let wasm = fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let folder = folder.join(name);
    fs::create_dir_all(folder.join("out"))?;
    let args: Vec<String> = options.iter().map(|&option| option.to_owned()).collect();
    let unit = Unit {
        args: [&[name.to_owned()], args.as_slice()].concat(),
        inputs,
        seed: [1; 32],
        ..Unit::default()
    };
    Ok(Case { name, is_kernel: KERNELS.contains(&name), wasm, args, folder, unit })
}

impl Case {
    /// Collects the output files and the stdout of a native run.
    pub(super) fn native_outputs(&self, stdout: Vec<u8>) -> Result<Outputs, Failure> {
        let mut outputs = Outputs::new();
        for entry in fs::read_dir(self.folder.join("out"))? {
            let entry = entry?;
            let name = format!("out/{}", entry.file_name().to_string_lossy());
            outputs.insert(name, fs::read(entry.path())?);
        }
        if !stdout.is_empty() {
            outputs.insert("stdout".to_owned(), stdout);
        }
        Ok(outputs)
    }
}

/// Collects the outputs of a sandboxed run.
pub(super) fn guest_outputs(report: RunReport) -> Result<Outputs, Failure> {
    let Outcome::Success(outputs) = report.outcome else {
        return Err(format!("a guest failed: {:?}", report.outcome).into());
    };
    let inline = outputs.into_iter().map(|output| match output.content {
        Content::Inline(bytes) => Ok((output.name, bytes.to_vec())),
        Content::File(path) => Err(format!("unexpected output file: {}", path.display()).into()),
    });
    inline.collect()
}
