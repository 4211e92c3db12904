//! Keeps the demo grid supplied with jobs that need a visitor's browser for their quorum.

use std::fs;

use manyhands_console::failure::Failure;

use super::workspace::Workspace;

/// The coordinator's settings.
pub(super) const SETTINGS: &str =
    "[site]\nlisten = \"127.0.0.1:0\"\nname = \"Manyhands demo\"\nbrowsers = \"anonymous\"\n";

/// The first job's lowest exponent, and the width of each job's range.
const FIRST: u32 = 15_000;
const SPAN: u32 = 500;

/// The site's address, as the coordinator has logged it.
pub(crate) fn address(workspace: &Workspace) -> Result<String, Failure> {
    let log = fs::read_to_string(workspace.state("coordinator.log"))?;
    let url = log.split_whitespace().find(|word| word.starts_with("http://"));
    url.map(str::to_owned).ok_or_else(|| Failure::failed("the demo website did not start"))
}

/// The job file of a round. Two honest workers cannot reach its quorum of three.
pub(crate) fn job_file(round: u32) -> String {
    let (from, to) = (FIRST + round * SPAN, FIRST + (round + 1) * SPAN);
    let is_prime = |p: &u32| (2..=p.isqrt()).all(|divisor| !p.is_multiple_of(divisor));
    let exponents: Vec<u32> = (from..to).filter(is_prime).collect();
    format!(
        "name = \"mersenne-{to}\"\nmodule = \"tasks/wasm/mersenne.wasm\"\nargs = [\"{{p}}\"]\n\
         description = \"Lucas-Lehmer test of 2^p - 1 for every prime p from {from} to {to}\"\n\
         outputs = [\"result.txt\"]\nmemory = \"64 MiB\"\n[quorum]\nsize = 3\n\
         [[axis]]\nname = \"p\"\nvalues = {exponents:?}\n"
    )
}
