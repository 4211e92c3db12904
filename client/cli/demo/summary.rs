//! Prints the demo's results, and checks them against the known Mersenne primes.

use std::fs;
use std::path::Path;
use std::time::Duration;

use manyhands::layout::Layout;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal};
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::Manifest;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::v1;

use crate::plural::counted;

/// All exponents below 5,000 that give a Mersenne prime.
const MERSENNE_EXPONENTS: [u32; 20] =
    [2, 3, 5, 7, 13, 17, 19, 31, 61, 89, 107, 127, 521, 607, 1279, 2203, 2281, 3217, 4253, 4423];

/// The output file of each unit.
const RESULT: &str = "result.txt";

/// The data for the demo's closing summary.
pub(crate) struct Summary<'a> {
    pub(crate) manifest: &'a Manifest,
    /// The folder with the fetched outputs.
    pub(crate) results: &'a Path,
    pub(crate) hosts: &'a [v1::Host],
    pub(crate) receipt: &'a Receipt,
    /// The time from submission to the last result.
    pub(crate) elapsed: Duration,
}

impl Summary<'_> {
    /// Prints the summary. Fails if the results are wrong, or not exactly one host was caught.
    pub(crate) fn print(&self, terminal: Terminal) -> Result<(), Failure> {
        let Self { manifest, results, hosts, receipt, elapsed } = self;
        let primes = exponents(manifest, results)?;
        let tick = Style::Good.paint("✓", terminal);
        terminal.line(&format!(
            "{tick} {} units in {}: 2^p - 1 is prime for p =",
            manifest.units_total(),
            Span(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX))
        ))?;
        let listed: Vec<String> = primes.iter().map(u32::to_string).collect();
        terminal.line(&format!("    {}", Style::Strong.paint(&listed.join(" "), terminal)))?;
        if primes != MERSENNE_EXPONENTS {
            return Err(Failure::failed("the results differ from the known Mersenne primes"));
        }
        terminal.line(&format!("{tick} found all 20 known Mersenne primes with p < 5,000"))?;
        let cheaters: Vec<&v1::Host> = hosts.iter().filter(|host| host.suspended).collect();
        let [cheater] = cheaters.as_slice() else {
            return Err(Failure::failed(format!("caught {} cheaters, expected 1", cheaters.len())));
        };
        terminal.line(&format!(
            "{tick} {} returned {} and was caught; no wrong result was accepted",
            cheater.nickname,
            counted(cheater.invalid, "wrong result")
        ))?;
        terminal.line(&format!("{tick} {}", receipt.summary))
    }
}

/// Returns the exponents that the units reported as prime, in unit order.
fn exponents(manifest: &Manifest, results: &Path) -> Result<Vec<u32>, Failure> {
    let layout = Layout::of(manifest);
    let mut primes = Vec::new();
    for unit in 0..manifest.units_total() {
        let path = results.join(layout.path(unit, RESULT));
        let text = fs::read_to_string(&path)
            .map_err(|error| Failure::failed(format!("{}: {error}", path.display())))?;
        primes.extend(prime_exponent(&text));
    }
    Ok(primes)
}

/// The exponent in a line such as `p=31 prime`; `None` for a composite number.
fn prime_exponent(line: &str) -> Option<u32> {
    let (exponent, verdict) = line.trim().strip_prefix("p=")?.split_once(' ')?;
    if verdict == "prime" { exponent.parse().ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_prime_results_yield_an_exponent() {
        assert_eq!(prime_exponent("p=31 prime\n"), Some(31));
        assert_eq!(prime_exponent("p=11 composite residue=0x000000000000006f\n"), None);
        assert_eq!(prime_exponent(""), None);
    }
}
