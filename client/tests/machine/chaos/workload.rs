//! The jobs of the chaos test. They have default leases and deadlines, and need every worker.

use std::fs;
use std::path::PathBuf;

use crate::grid::Grid;

/// A kind of job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Workload {
    /// A step program whose units last for several checkpoints.
    Steps,
    /// A command program whose inputs and outputs are blobs.
    Files,
    /// Many short units with a confidence.
    Confidence,
    /// Generations that pass blobs on, and a stage that reads the last one.
    Workflow,
    /// Three fan-outs, a population that converges, and a search that stops at its hit.
    Pipeline,
}

/// The stages of [`Workload::Pipeline`].
const PIPELINE: &str = r#"
module = "script.wasm"

[[stage]]
name = "plan"
args = ["print", "a", "print", "b"]

[[stage]]
name = "split"
args = ["write", "part-1", "{sample}", "write", "part-2", "{sample}{sample}"]
outputs = ["part-*"]
temporary = ["part-*"]
axis = [{ name = "sample", stage = "plan", lines = "stdout" }]

[[stage]]
name = "work"
args = ["cat", "piece"]
axis = [{ name = "piece", stage = "split", files = "part-*" }]
input = [{ axis = "piece", path = "piece" }]

[[stage]]
name = "evolve"
args = [
    "write", "state", "{g}", "only", "{g}", "3", "write", "done", "-", "list", "{input:previous}",
]
outputs = ["state", "done"]
stop.output = "done"
axis = [{ name = "g", range = { start = 1, end = 20 } }, { name = "r", values = [1, 2] }]
input = [{ previous = "g", output = "state", gather = true }]

[[stage]]
name = "target"
args = ["print", "7"]

[[stage]]
name = "search"
args = ["only", "{n}", "{wanted}", "print", "hit {n}"]
stop.output = "stdout"
axis = [
    { name = "wanted", stage = "target", lines = "stdout" },
    { name = "n", range = { start = 1, end = 9 } },
]

[[stage]]
name = "report"
args = ["list", "{input:work}", "{input:evolve}", "{input:search}"]
input = [
    { stage = "work", gather = true },
    { stage = "evolve", output = "state", gather = true, at.g = "last" },
    { stage = "search", gather = true },
]
"#;

impl Workload {
    pub(super) const ALL: [Self; 5] =
        [Self::Pipeline, Self::Workflow, Self::Steps, Self::Files, Self::Confidence];

    /// Writes the program and the inputs that the job files name.
    pub(super) fn prepare(grid: &Grid) {
        let module = wat::parse_str(include_str!("../../e2e/copy.wat")).unwrap();
        fs::write(grid.path("copy.wasm"), module).unwrap();
        let module = wat::parse_str(include_str!("../../e2e/script.wat")).unwrap();
        fs::write(grid.path("script.wasm"), module).unwrap();
        for number in 1..=6_usize {
            let text = format!("line of input {number}\n").repeat(1_500 * number);
            fs::write(grid.path(&format!("{number}.input")), text).unwrap();
        }
    }

    /// Writes a job file. `serial` makes it differ from all earlier ones.
    pub(super) fn job_file(self, grid: &Grid, serial: usize, workers: usize) -> PathBuf {
        let mersenne = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
        let mersenne =
            format!("module = {mersenne:?}\nargs = ['{{p}}']\noutputs = ['result.txt']\n");
        let quorum = format!("quorum.size = {workers}\n");
        let body = match self {
            Self::Steps => {
                format!("{mersenne}{quorum}axis = [{{ name = 'p', values = [14009, 15013] }}]")
            }
            Self::Files => format!(
                "module = 'copy.wasm'\nstdin.axis = 'file'\n{quorum}\
                 axis = [{{ name = 'file', files = '*.input' }}]"
            ),
            Self::Confidence => format!(
                "{mersenne}confidence = '1e-2 against 20 % lying'\n\
                 axis = [{{ name = 'p', range = {{ start = 4401, end = 4439, step = 2 }} }}]"
            ),
            Self::Pipeline => format!("{quorum}{PIPELINE}"),
            Self::Workflow => format!(
                "module = 'copy.wasm'\n{quorum}\
                 [[stage]]\nname = 'run'\nstdin = {{ previous = 'step', first.axis = 'file' }}\n\
                 axis = [{{ name = 'file', files = '[12].input' }}, \
                 {{ name = 'step', values = [1, 2, 3, 4] }}]\n\
                 [[stage]]\nname = 'last'\nstdin = {{ stage = 'run', at.step = 'last' }}"
            ),
        };
        let path = grid.path("job.toml");
        fs::write(&path, format!("name = 'job {serial}'\nmemory = '64 MiB'\n{body}\n")).unwrap();
        path
    }
}
