//! Keeps the demo grid supplied with jobs that need a visitor for their quorum.

use std::fs;

use manyhands_console::failure::Failure;

use super::workspace::Workspace;

/// The coordinator's settings.
pub(super) const SETTINGS: &str = r#"open_enrolment = true
[site]
listen = "127.0.0.1:0"
name = "Manyhands demo"
browsers = "anonymous"
"#;

/// The files that [`job_file`] refers to.
const INPUTS: [(&str, &[u8]); 3] = [
    ("fold.wasm", include_bytes!("../../../tasks/wasm/fold.wasm")),
    ("villin.txt", include_bytes!("../../../tasks/fold/villin.txt")),
    ("protein.png", include_bytes!("../../../examples/fold/protein.png")),
];

/// The number of trajectories for each temperature in a job.
const TRAJECTORIES: u32 = 4;

pub(crate) fn write_inputs(workspace: &Workspace) -> Result<(), Failure> {
    INPUTS.iter().try_for_each(|(name, content)| workspace.write(name, content).map(drop))
}

/// The site's address, as the coordinator has logged it.
pub(crate) fn address(workspace: &Workspace) -> Result<String, Failure> {
    let log = fs::read_to_string(workspace.state("coordinator.log"))?;
    let url = log.split_whitespace().find(|word| word.starts_with("http://"));
    url.map(str::to_owned).ok_or_else(|| Failure::failed("the demo website did not start"))
}

/// The job file of a round. The first is short, so that visitors find published results. Two honest
/// workers cannot reach the quorum of the others.
pub(crate) fn job_file(round: u32) -> String {
    let (quorum, moves) = if round == 0 { (2, 4_000_000) } else { (3, 200_000_000) };
    let (first, last) = (round * TRAJECTORIES + 1, (round + 1) * TRAJECTORIES);
    format!(
        r#"name = "fold-{first}-{last}"
module = "fold.wasm"
memory = "64 MiB"
input = [{{ file = "villin.txt" }}]
quorum = {{ size = {quorum} }}

[public]
title = "How the villin headpiece folds"
summary = "A small protein folds and unfolds at five temperatures, to find where it melts."
picture = "protein.png"
results = true

[[stage]]
name = "run"
args = ["start", "villin.txt", "{moves}", "{{temperature}}", "{{trajectory}}"]
outputs = ["state.txt"]
axis = [
    {{ name = "temperature", values = ["0.86", "0.90", "0.94", "0.98", "1.02"] }},
    {{ name = "trajectory", range = {{ start = {first}, end = {last} }} }},
]

[[stage]]
name = "analyse"
args = ["analyse", "villin.txt", "states"]
outputs = ["folded.csv", "free-energy.csv", "fold.svg"]
input = [{{ stage = "run", gather = true, path = "states" }}]
"#
    )
}
