//! The science programs, examples and test guests of this repository, with short units.

use bytes::Bytes;
use manyhands_sandbox::{Input, Unit};

use crate::case::{Case, unit};

const C_EXAMPLE: &[u8] = include_bytes!("../../../../tasks/wasm/c-example.wasm");
const DEDOPPLER: &[u8] = include_bytes!("../../../../tasks/wasm/dedoppler.wasm");
const MERSENNE: &[u8] = include_bytes!("../../../../tasks/wasm/mersenne.wasm");
const GRAPHS: &[u8] = include_bytes!("../../../guests/graphs.wasm");
const THROWS: &[u8] = include_bytes!("../../../guests/throws.wasm");
const THROWS_LEGACY: &[u8] = include_bytes!("../../../guests/throws-older.wasm");
const TOUR_C: &[u8] = include_bytes!("../../../guests/tour-c.wasm");
const TOUR_RUST: &[u8] = include_bytes!("../../../guests/tour-rust.wasm");
const WALK: &[u8] = include_bytes!("../../../guests/walk.wasm");

const QUIET: &[u8] = include_bytes!("../../../../examples/dedoppler/data/1-quiet.fil");
const SPACECRAFT: &[u8] = include_bytes!("../../../../examples/dedoppler/data/2-spacecraft.fil");
const SIXTEEN_BIT: &[u8] = include_bytes!("../../../../examples/dedoppler/data/6-sixteen-bit.fil");

/// Cases for every program, including a few that make the program fail.
#[must_use]
pub fn programs() -> Vec<Case> {
    let case = |name: &str, wasm: &[u8], unit: Unit| Case {
        name: format!("programs/{name}"),
        wasm: wasm.to_vec(),
        unit,
    };
    let mut cases = vec![
        case("collatz-200000", C_EXAMPLE, unit(&["collatz", "200000"])),
        case("collatz-without-argument", C_EXAMPLE, unit(&["collatz"])),
        case("graphs-5", GRAPHS, unit(&["graphs", "5", "0/1"])),
        case("graphs-6-part", GRAPHS, unit(&["graphs", "6", "3/10"])),
        case("throws-50", THROWS, unit(&["throws", "50"])),
        case("throws-older-50", THROWS_LEGACY, unit(&["throws", "50"])),
        case("throws-to-its-end", THROWS_LEGACY, unit(&["throws", "7", "end"])),
        case("tour-c", TOUR_C, tour_unit(&[("numbers.txt", "30 -4\n17 17 1000000\n")])),
        case("tour-c-without-input", TOUR_C, tour_unit(&[])),
        case("tour-rust", TOUR_RUST, tour_unit(&[("data/blob", "blob"), ("data/a", "")])),
        case("walk", WALK, unit(&["walk"])),
        case("walk-another-seed", WALK, Unit { seed: [8; 32], ..unit(&["walk"]) }),
    ];
    for exponent in ["7", "61", "1277", "1279", "2203"] {
        let name = format!("mersenne-{exponent}");
        cases.push(case(&name, MERSENNE, unit(&["mersenne", exponent])));
    }
    for (name, data) in [("quiet", QUIET), ("spacecraft", SPACECRAFT), ("16-bit", SIXTEEN_BIT)] {
        let arguments = ["dedoppler", "--max-drift", "4", "--snr", "10"];
        let inputs = vec![Input::new("observation.fil", Bytes::from_static(data))];
        let unit = Unit { inputs, ..unit(&arguments) };
        cases.push(case(&format!("dedoppler-{name}"), DEDOPPLER, unit));
    }
    cases
}

fn tour_unit(files: &[(&str, &'static str)]) -> Unit {
    Unit {
        stdin: Bytes::from_static(b"the cat and the dog and the bird"),
        inputs: files.iter().map(|&(path, text)| Input::new(path, text)).collect(),
        ..unit(&["tour", "one", "two words"])
    }
}
