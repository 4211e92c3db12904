//! Tests that runs are reproducible, and that only intact, prepared code is loaded.

use manyhands_sandbox::{Control, Input, Sandbox, Unit, check, run};

use crate::fixtures::{
    SANDBOX, TOUR_C, TOUR_RUST, WALK, load, output_text, outputs, run_default, unit,
};

fn tour_unit() -> Unit {
    Unit {
        stdin: "a b c d e f g h i j k l m n o p".into(),
        inputs: vec![Input::new("numbers.txt", "3 2 1"), Input::new("data/blob", "blob")],
        ..unit()
    }
}

#[test]
fn same_unit_gives_the_same_result() {
    for wasm in [TOUR_C, TOUR_RUST, WALK] {
        let program = load(wasm);
        let report = check(&program, &tour_unit());
        assert!(report.is_reproducible);
        assert!(!outputs(&report.first).is_empty());
        assert_eq!(report.step_mean.is_some(), report.first.usage.steps > 0);
    }
}

/// Hash map order, `rand` and `getentropy` all derive from the seed.
#[test]
fn different_seed_gives_different_output() {
    for wasm in [TOUR_C, TOUR_RUST, WALK] {
        let program = load(wasm);
        let first = run_default(&program, tour_unit());
        let second = run_default(&program, Unit { seed: [8; 32], ..tour_unit() });
        assert_ne!(output_text(&first, "stdout"), output_text(&second, "stdout"));
    }
}

#[test]
fn cached_code_matches_fresh_code_and_is_verified() {
    let folder = tempfile::tempdir().unwrap();
    let sandbox = Sandbox::new(Some(folder.path())).unwrap();
    let prepared = manyhands_prepare::prepare(WALK).unwrap();
    let fresh = sandbox.load(&prepared.digest, || Ok(prepared.bytes.clone())).unwrap();
    let cached = sandbox.load(&prepared.digest, || unreachable!("the module is cached")).unwrap();
    let hash = |program| {
        let control = Control { wants_state_hash: true, ..Control::default() };
        run(program, unit(), control).state_hash.unwrap()
    };
    assert_eq!(hash(&fresh), hash(&cached));
    assert_eq!(hash(&fresh), hash(&load(WALK)));

    let entry = std::fs::read_dir(folder.path()).unwrap().next().unwrap().unwrap().path();
    let mode = std::os::unix::fs::PermissionsExt::mode(&entry.metadata().unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600);
    let mut bytes = std::fs::read(&entry).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&entry, &bytes).unwrap();
    let mut was_read = false;
    let read = || {
        was_read = true;
        Ok(prepared.bytes.clone())
    };
    sandbox.load(&prepared.digest, read).unwrap();
    assert!(was_read, "a corrupt cache entry was used");
}

#[test]
fn unprepared_mismatched_or_missing_module_is_rejected() {
    let prepared = manyhands_prepare::prepare(WALK).unwrap();
    let digest: [u8; 32] = blake3::hash(WALK).into();
    let error = SANDBOX.load(&digest, || Ok(WALK.to_vec())).unwrap_err();
    assert!(error.message.contains("incompatible Manyhands release"), "{error}");
    let error = SANDBOX.load(&prepared.digest, || Ok(WALK.to_vec())).unwrap_err();
    assert!(error.message.contains("its checksum is wrong"), "{error}");
    let read_missing = || Err(std::io::ErrorKind::NotFound.into());
    assert!(SANDBOX.load(&prepared.digest, read_missing).is_err());
}
