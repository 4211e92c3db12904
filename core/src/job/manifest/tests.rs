//! Tests of draft validation, and of the units that a manifest defines.

use std::collections::BTreeMap;

use super::axis::{Axis, Values};
use super::*;
use crate::base::digest::Digest;
use crate::base::limits::{ARGS_MAX, UNITS_MAX};
use crate::job::policy::Policy;
use crate::job::requirement::Kind;

fn artefact(name: &str) -> Artefact {
    Artefact { name: name.to_owned(), digest: Digest::of(name.as_bytes()), bytes: 10, salt: None }
}

fn axis(name: &str, values: Values) -> Axis {
    Axis { name: name.to_owned(), values }
}

fn list(texts: &[&str]) -> Values {
    Values::List(texts.iter().map(|text| (*text).to_owned()).collect())
}

fn draft() -> Draft {
    Draft {
        name: "sweep".to_owned(),
        description: "tries everything".to_owned(),
        app: AppVersion {
            module: Digest::of(b"module"),
            module_bytes: 1_000,
            kind: Kind::Command,
            memory_bytes_max: 1 << 20,
            profile: 1,
        },
        args: vec!["--n={n}".to_owned(), "{file}".to_owned(), "{{}}".to_owned()],
        env: BTreeMap::new(),
        inputs: vec![
            Input { path: "table".to_owned(), source: Source::Fixed(artefact("table.csv")) },
            Input { path: "data.fil".to_owned(), source: Source::Axis("file".to_owned()) },
        ],
        stdin: None,
        outputs: vec!["hits/table.csv".to_owned()],
        axes: vec![
            axis("file", Values::Files(vec![artefact("a.fil"), artefact("b.fil")])),
            axis("n", Values::Range { start: 1, end: 3, step: 1 }),
        ],
        policy: Policy::default(),
        secret: None,
    }
}

/// Checks that the draft is refused with this message after `change`.
fn check(change: impl FnOnce(&mut Draft), message: &str) {
    let mut draft = draft();
    change(&mut draft);
    assert_eq!(Manifest::new(draft).map_err(|error| error.to_string()), Err(message.to_owned()));
}

#[test]
fn the_first_axis_changes_slowest() {
    let manifest = Manifest::new(draft()).unwrap();
    assert_eq!(manifest.units_total(), 6);
    let units: Vec<UnitSpec> = (0..6).map_while(|index| manifest.unit(index)).collect();
    let args: Vec<String> = units.iter().map(|unit| unit.args.join(" ")).collect();
    assert_eq!(args[0], "--n=1 a.fil {}");
    assert_eq!(args[2], "--n=3 a.fil {}");
    assert_eq!(args[3], "--n=1 b.fil {}");
    assert_eq!(manifest.unit(6), None);
}

#[test]
fn unit_has_its_values_and_blobs() {
    let unit = Manifest::new(draft()).unwrap().unit(4).unwrap();
    let value = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    assert_eq!(unit.values, [value("file", "b.fil"), value("n", "2")]);
    let inputs = [("table", artefact("table.csv")), ("data.fil", artefact("b.fil"))];
    assert_eq!(unit.inputs, inputs.map(|(path, artefact)| (path.to_owned(), artefact)));
}

#[test]
fn without_axes_there_is_one_unit() {
    let no_axes = Draft { args: vec![], inputs: vec![], axes: vec![], ..draft() };
    let manifest = Manifest::new(no_axes).unwrap();
    assert_eq!(manifest.units_total(), 1);
    assert!(manifest.unit(0).is_some());
}

#[test]
fn each_unit_has_its_own_seed() {
    let (one, other) = (Digest::of(b"1"), Digest::of(b"2"));
    assert_eq!(unit_seed(&one, 5), unit_seed(&one, 5));
    assert_ne!(unit_seed(&one, 5), unit_seed(&one, 6));
    assert_ne!(unit_seed(&one, 5), unit_seed(&other, 5));
}

#[test]
fn empty_and_oversized_grids_are_refused() {
    check(
        |draft| draft.axes[1].values = Values::Range { start: 3, end: 1, step: 1 },
        "axis \"n\" has no values, so the job would have no units",
    );
    check(
        |draft| draft.axes[1].values = list(&[]),
        "axis \"n\" has no values, so the job would have no units",
    );
    let end = i64::from(UNITS_MAX);
    check(
        |draft| draft.axes[1].values = Values::Range { start: 1, end, step: 1 },
        "the job would have 20000000 units; the limit is 10000000",
    );
    let widest = Values::Range { start: i64::MIN, end: i64::MAX, step: 1 };
    let message =
        format!("the job would have {} units; the limit is 10000000", u128::from(u64::MAX) * 2);
    check(|draft| draft.axes[1].values = widest, &message);
}

#[test]
fn references_to_axes_are_checked() {
    check(
        |draft| draft.args[0] = "{m}".to_owned(),
        "args[0] refers to axis \"m\", which the job does not have: it has \"file\", \"n\"",
    );
    check(
        |draft| draft.inputs[1].source = Source::Axis("n".to_owned()),
        "inputs[\"data.fil\"] reads a file from axis \"n\", whose values are not files",
    );
    check(
        |draft| draft.stdin = Some(Source::Axis("m".to_owned())),
        "stdin refers to axis \"m\", which the job does not have: it has \"file\", \"n\"",
    );
    check(|draft| draft.axes[1].name = "file".to_owned(), "axes: \"file\" appears twice");
}

#[test]
fn errors_state_field_and_limit() {
    check(|draft| draft.name = String::new(), "name is empty");
    check(|draft| draft.name = "a\nb".to_owned(), "name contains a control character");
    check(|draft| draft.name = "x".repeat(129), "name has 129 bytes; the limit is 128");
    check(
        |draft| draft.args = vec![String::new(); ARGS_MAX + 1],
        "args has 257 entries; the limit is 256",
    );
    check(
        |draft| draft.args[1] = "{file".to_owned(),
        "args[1]: `{` is never closed; write `{{` for a brace",
    );
    check(|draft| draft.outputs = vec!["stdout".to_owned()], "outputs: \"stdout\" appears twice");
    check(
        |draft| draft.outputs = vec!["../up".to_owned()],
        "outputs: \"../up\" is not a plain relative path; use parts such as a/b.txt, without `..`",
    );
    check(
        |draft| draft.app.memory_bytes_max = 1,
        "app.memory_bytes_max is 1; it must be between 65536 and 4294967296",
    );
    check(|draft| draft.policy.quorum = 0, "quorum.size is 0; it must be between 1 and 16");
}

#[test]
fn private_inputs_need_a_secret_and_have_keys_in_the_order_of_inputs() {
    let secret = JobSecret([7; 32]);
    let private = |name: &str| {
        let plain = artefact(name);
        Artefact { salt: Some(secret.salt(&plain.digest)), ..plain }
    };
    let input = |name: &str, artefact| Input { path: name.into(), source: Source::Fixed(artefact) };
    let inputs = vec![input("a", private("a")), input("open", artefact("open"))];
    let stdin = Some(Source::Fixed(private("b")));
    let without = Draft { inputs, stdin, ..draft() };
    let refused = ManifestError::NoSecret { name: "a".into() };
    assert_eq!(Manifest::new(without.clone()), Err(refused));

    let manifest = Manifest::new(Draft { secret: Some(secret.commitment()), ..without }).unwrap();
    let key = |name: &str| secret.key(&secret.salt(&artefact(name).digest));
    assert_eq!(manifest.input_keys(&secret, 0), [key("a"), key("b")]);
    assert_eq!(manifest.input_keys(&secret, u32::MAX), []);
}

#[test]
fn file_axis_groups_units_that_share_a_file() {
    let axis_after = |change: &dyn Fn(&mut Draft)| {
        let mut draft = draft();
        change(&mut draft);
        let manifest = Manifest::new(draft).unwrap();
        let axis = manifest.file_axis();
        if let Some(axis) = axis {
            let first = |index| manifest.unit(index).unwrap().inputs[1].1.name.clone();
            let is_same = |(a, b)| (axis.file_of(a) == axis.file_of(b)) == (first(a) == first(b));
            assert!((0..6).flat_map(|a| (0..6).map(move |b| (a, b))).all(is_same));
        }
        axis
    };
    assert_eq!(axis_after(&|_| {}), Some(FileAxis { stride: 3, files: 2 }));
    assert_eq!(axis_after(&|draft| draft.axes.reverse()), Some(FileAxis { stride: 1, files: 2 }));
    // There is no file axis if every unit has its own file, or if no unit reads the files.
    let single = axis("n", Values::Range { start: 1, end: 1, step: 1 });
    assert_eq!(axis_after(&|draft| draft.axes[1] = single.clone()), None);
    assert_eq!(axis_after(&|draft| draft.inputs.truncate(1)), None);
}

#[test]
fn file_axis_prefers_largest_files() {
    let mut draft = draft();
    let large = Artefact { bytes: 1_000, ..artefact("c.fil") };
    draft.axes[1] = axis("n", Values::Files(vec![large.clone(), large]));
    draft.stdin = Some(Source::Axis("n".to_owned()));
    let file_axis = Manifest::new(draft.clone()).unwrap().file_axis();
    assert_eq!(file_axis, Some(FileAxis { stride: 1, files: 2 }));
    draft.stdin = None;
    let file_axis = Manifest::new(draft).unwrap().file_axis();
    assert_eq!(file_axis, Some(FileAxis { stride: 2, files: 2 }));
}

/// A draft that uses features beyond the first profile.
fn extended_draft() -> Draft {
    let columns = ["mass", "spin"].map(str::to_owned).to_vec();
    let table = Table::new(columns, "1.5\0up\0two\0down\0".to_owned()).unwrap();
    let mut draft = Draft {
        args: vec!["{mass}:{spin}".to_owned(), "row {row}".to_owned()],
        env: BTreeMap::from([("SPIN".to_owned(), "{spin}".to_owned())]),
        outputs: vec!["plots/*.png".to_owned(), "logs".to_owned()],
        axes: vec![axis("row", Values::Table(table)), axis("n", list(&["a", "b"]))],
        inputs: vec![],
        ..draft()
    };
    draft.app.profile = profile::WORKING_FOLDER;
    draft
}

#[test]
fn table_row_sets_one_value_per_column() {
    let manifest = Manifest::new(extended_draft()).unwrap();
    assert_eq!(manifest.units_total(), 4);
    let unit = manifest.unit(2).unwrap();
    assert_eq!(unit.args, ["two:down", "row 2"]);
    assert_eq!(unit.env, [("SPIN".to_owned(), "down".to_owned())]);
    let values: Vec<&str> = unit.values.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(values, ["mass", "spin", "n"]);
}

#[test]
fn a_unit_is_found_by_its_values() {
    let manifest = Manifest::new(extended_draft()).unwrap();
    let find = |pairs: &[(&str, &str)]| {
        let pairs: Vec<_> = pairs.iter().map(|(a, b)| ((*a).to_owned(), (*b).to_owned())).collect();
        manifest.find(&pairs).map_err(|(name, value)| format!("{name}={value}"))
    };
    assert_eq!(find(&[]), Ok(0));
    assert_eq!(find(&[("n", "b")]), Ok(1));
    assert_eq!(find(&[("spin", "down"), ("n", "b")]), Ok(3));
    assert_eq!(find(&[("row", "2")]), Ok(2));
    assert_eq!(find(&[("spin", "up"), ("mass", "two")]), Err("spin=up".to_owned()));
    assert_eq!(find(&[("q", "1")]), Err("q=1".to_owned()));
}

#[test]
fn first_profile_refuses_newer_features() {
    let refused = |change: fn(&mut Draft)| {
        let mut draft = Draft { args: vec![], ..extended_draft() };
        draft.app.profile = profile::FIRST;
        change(&mut draft);
        Manifest::new(draft).map(|_| ()).map_err(|error| error.to_string())
    };
    let profile_error = |need: &str| {
        Err(format!("app.profile is 2, but the job has {need}, which needs profile 3"))
    };
    assert_eq!(refused(|_| {}), profile_error("a table"));
    assert_eq!(
        refused(|draft| draft.axes.clear()),
        Err("env.SPIN refers to axis \"spin\", which the job does not have: it has none".to_owned())
    );
    let plain = |draft: &mut Draft| {
        draft.axes.clear();
        draft.env.clear();
    };
    assert_eq!(refused(plain), profile_error("patterns in `outputs`"));
    let named = |draft: &mut Draft| {
        draft.axes.clear();
        draft.env.clear();
        draft.outputs = vec!["logs".to_owned()];
    };
    assert_eq!(refused(named), Ok(()));
}

#[test]
fn a_large_program_needs_a_machine_that_can_compile_it() {
    let needed = |profile, module_bytes| {
        let mut draft = extended_draft();
        (draft.app.profile, draft.app.module_bytes) = (profile, module_bytes);
        draft.app.memory_bytes_max = 64 << 20;
        if profile == profile::FIRST {
            (draft.axes, draft.env, draft.args) = (vec![], BTreeMap::new(), vec![]);
            draft.outputs.clear();
        }
        Manifest::new(draft).unwrap().requirement().memory_bytes_max >> 20
    };
    assert_eq!(needed(profile::WORKING_FOLDER, 1 << 20), 64);
    assert_eq!(needed(profile::WORKING_FOLDER, 64 << 20), 28 * 64);
    assert_eq!(needed(profile::FIRST, 64 << 20), 64);
}

#[test]
fn folder_outputs_need_profile_with_working_folder() {
    let mut draft = extended_draft();
    let manifest = Manifest::new(draft.clone()).unwrap();
    assert!(manifest.keeps("logs/a.txt") && manifest.keeps("plots/1.png"));
    draft.app.profile = profile::FIRST;
    (draft.axes, draft.env, draft.args) = (vec![], BTreeMap::new(), vec![]);
    draft.outputs = vec!["logs".to_owned()];
    let manifest = Manifest::new(draft).unwrap();
    assert!(manifest.keeps("logs") && !manifest.keeps("logs/a.txt"));
}

#[test]
fn names_of_columns_and_variables_are_checked() {
    check(
        |draft| {
            *draft = Draft {
                axes: vec![
                    axis("n", list(&["1"])),
                    axis("mass", extended_draft().axes[0].values.clone()),
                ],
                ..extended_draft()
            }
        },
        "axes: \"mass\" appears twice",
    );
    check(
        |draft| {
            *draft = Draft {
                env: BTreeMap::from([("A=B".to_owned(), String::new())]),
                ..extended_draft()
            }
        },
        "env: \"A=B\" is not a valid variable name: it is empty or contains `=`",
    );
}
