//! Every call is dispatched, and is either independent of the seed or marks the run.

use std::collections::BTreeSet;

use manyhands_core::base::splitmix::mix;
use manyhands_prepare::abi::IMPORTS;

use super::*;
use crate::unit::{GuestEnvironment, Input, Unit};

/// The descriptor of the working folder.
const ROOT: u64 = 6;

/// Descriptors, lengths, flags, and addresses in [`memory`].
const ARGUMENTS: [u64; 14] = [0, 1, 1, 1, 2, 2, 3, ROOT, ROOT, 7, 8, 64, 128, 256];

#[test]
fn dispatches_every_import() {
    let mut host = HostState::new(Unit::default()).unwrap();
    for import in IMPORTS {
        let (mut bytes, args) = ([0; 64], vec![0; import.params.len()]);
        let memory = &mut GuestMemory::Direct(&mut bytes);
        assert!(dispatch(&mut host, memory, import.name, &args).is_some(), "{}", import.name);
    }
}

/// The calls that the design document lists as marking, and as independent of the seed.
fn documented() -> [BTreeSet<&'static str>; 2] {
    let paragraphs = include_str!("../../../DETERMINISM.md").split("\n\n");
    let mut lists = paragraphs.filter(|text| text.starts_with("> `"));
    [(); 2].map(|()| lists.next().unwrap().split('`').skip(1).step_by(2).collect())
}

#[test]
fn every_import_is_classified() {
    let [marking, independent] = documented();
    let imports: BTreeSet<_> = IMPORTS.iter().map(|import| import.name).collect();
    assert_eq!(&marking ^ &independent, imports);
}

/// Has file names from address 1, a buffer list at 64, and two subscriptions at 128: to a time in
/// 2022, and to standard input.
fn memory() -> [u8; 512] {
    let mut bytes = [0; 512];
    let mut put = |at: usize, data: &[u8]| bytes[at..at + data.len()].copy_from_slice(data);
    put(1, b"abdev/urandom");
    put(64, &[0, 1, 0, 0, 8]);
    put(128 + 24, &1_650_000_000_000_000_000_u64.to_le_bytes());
    put(128 + 40, &[1]);
    put(128 + 48 + 8, &[1]);
    bytes
}

/// Everything that a guest learns from a call.
fn call(host: &mut HostState, name: &str, args: &[u64]) -> (String, [u8; 512]) {
    let mut bytes = memory();
    let result = dispatch(host, &mut GuestMemory::Direct(&mut bytes), name, args);
    (format!("{result:?}"), bytes)
}

/// A guest that has opened a new file as descriptor 7, and `/dev/urandom` as 8.
fn host(seed: u64) -> HostState {
    let unit = Unit {
        seed: blake3::hash(&seed.to_le_bytes()).into(),
        inputs: vec![Input::new("a", "input")],
        furniture: Some(GuestEnvironment::default()),
        ..Unit::default()
    };
    let mut host = HostState::new(unit).unwrap();
    for (path, length, creates) in [(2, 1, 1), (3, 11, 0)] {
        let args = [ROOT, 0, path, length, creates, u64::MAX, 0, 0, 256];
        assert_eq!(call(&mut host, "path_open", &args).0, "Some(Ok(()))");
    }
    host
}

#[test]
fn call_that_reveals_the_seed_marks_the_run() {
    let mut draws = (1..).map(mix);
    let mut below = |bound: usize| usize::try_from(draws.next().unwrap() % bound as u64).unwrap();
    let mut marking = BTreeSet::new();
    for run in 0..20_000 {
        let [mut one, mut other] = [2 * run, 2 * run + 1].map(host);
        for _ in 0..20 {
            let import = IMPORTS[below(IMPORTS.len())];
            let args = import.params.iter().map(|_| ARGUMENTS[below(ARGUMENTS.len())]);
            let (name, args) = (import.name, args.collect::<Vec<_>>());
            let is_same = call(&mut one, name, &args) == call(&mut other, name, &args);
            if !one.has_ignored_seed() && !other.has_ignored_seed() {
                marking.insert(name);
                break;
            }
            assert!(
                is_same && one.has_ignored_seed() == other.has_ignored_seed(),
                "{name}{args:?}"
            );
        }
    }
    assert_eq!(marking, documented()[0]);
}
