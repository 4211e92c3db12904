//! An example of a guest whose result differs between machines unless it is prepared.

use manyhands_twin::{Case, CaseResult, Machine, Status, run_cases, unprepared};

/// Applies `ceil` to a signalling NaN with a payload, and stores the result.
const ROUND_NAN: &str = r#"(module
    (memory (export "memory") 1)
    (data (i32.const 0) "\01\00\a0\7f")
    (func (export "manyhands_step") (result i32)
        (f32.store (i32.const 8) (f32.ceil (f32.load (i32.const 0))))
        (i32.const 1)))"#;

#[test]
fn rounded_nan_differs_only_without_preparation() {
    let case = Case::new("rounded".to_owned(), wat::parse_str(ROUND_NAN).unwrap());
    let machines = [Machine::Native, Machine::Pulley];
    let raw = machines.map(|machine| unprepared::run(&unprepared::engine(machine).unwrap(), &case));
    let prepared = machines.map(|machine| {
        let list = run_cases(&machine.sandbox().unwrap(), [case.clone()].into_iter()).unwrap();
        list.into_iter().next().unwrap().1
    });
    let succeeded = |results: &[CaseResult]| {
        results.iter().all(|CaseResult { how: status, .. }| *status == Status::Success)
    };
    assert!(succeeded(&raw) && succeeded(&prepared), "{raw:?} {prepared:?}");
    assert_ne!(raw[0], raw[1]);
    assert_eq!(prepared[0], prepared[1]);
}
