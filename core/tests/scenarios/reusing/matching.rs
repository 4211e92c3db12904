//! Which units of two sweeps are equal, and which seeds they get.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::{
    Artefact, Axis, Draft, Input, Manifest, Source, Table, Values, profile, unit_seed,
};
use manyhands_core::job::reuse::{self, Mismatch, ReuseMap};
use proptest::prelude::*;

use crate::scenarios::grid::{confidence_policy, draft, quorum_of};

fn sweep<const N: usize>(axes: [(&str, Values); N]) -> Draft {
    let axes = axes.map(|(name, values)| Axis { name: name.to_owned(), values }).into();
    let mut draft = Draft { axes, ..draft("sweep", 1, quorum_of(2)) };
    draft.app.profile = profile::SEEDED;
    draft
}

fn seeded(draft: Draft) -> Manifest {
    Manifest::new(draft).unwrap().with_seed(Some(7)).unwrap()
}

fn seeds(manifest: &Manifest) -> Vec<[u8; 32]> {
    let digest = Digest::of(format!("{manifest:?}").as_bytes());
    (0..manifest.units_total()).map(|index| manifest.unit_seed(&digest, index)).collect()
}

fn sources(old: Draft, new: Draft) -> Vec<Option<u32>> {
    let new = seeded(new);
    let units = 0..new.units_total();
    let map = ReuseMap::new(seeded(old), new).unwrap();
    units.map(|index| map.source_of(index)).collect()
}

fn table(columns: [&str; 2], cells: &str) -> Values {
    let cells = cells.replace([',', ';'], "\0");
    Values::Table(Table::new(columns.map(str::to_owned).into(), cells).unwrap())
}

fn file(name: &str, content: &str) -> Artefact {
    Artefact { name: name.to_owned(), digest: Digest::of(content.as_bytes()), bytes: 1, salt: None }
}

fn values() -> impl Strategy<Value = Values> {
    let range = (-2..4_i64, 0..4_i64, prop::sample::select(vec![-2_i64, -1, 1, 2]));
    prop_oneof![
        prop::collection::vec("[0-3]|01|x", 1..6).prop_map(Values::List),
        range.prop_map(|(start, n, step)| Values::Range { start, end: start + n * step, step }),
    ]
}

proptest! {
    /// Lists repeat values, and the two sweeps have their axes in opposite order.
    #[test]
    fn units_match_exactly_if_their_seeds_do(
        a in values(), b in values(), c in values(), d in values(),
    ) {
        let old = sweep([("n", a), ("m", b)]);
        let new = sweep([("m", c), ("n", d)]);
        let before = seeds(&seeded(old.clone()));
        let after = seeds(&seeded(new.clone()));
        prop_assert_eq!(BTreeSet::from_iter(&after).len(), after.len());
        let find = |seed| before.iter().zip(0..).find(|(it, _)| *it == seed).map(|(_, at)| at);
        prop_assert_eq!(sources(old, new), after.iter().map(find).collect::<Vec<_>>());
    }
}

/// Workers of all releases must derive the same bytes.
#[test]
fn seed_derivation_is_stable() {
    let plain = Manifest::new(sweep([("row", table(["n", "m"], "1,a;1,a;"))])).unwrap();
    let digest = Digest::of(b"manifest");
    assert_eq!(plain.unit_seed(&digest, 1), unit_seed(&digest, 1));
    let [one, two] = [1, 2].map(|seed| seeds(&plain.clone().with_seed(Some(seed)).unwrap()));
    assert_ne!(one, two);
    let expected = "ab860d03c91a94655522744bd5f99099e74cf70274144221b0bcbb2f7b963c2f";
    assert_eq!(Digest(one[1]).to_string(), expected);

    let mut old = plain.draft().clone();
    old.app.profile = profile::WORKING_FOLDER;
    assert!(Manifest::new(old).unwrap().with_seed(Some(0)).is_err());
}

#[test]
fn table_rows_match_by_content_unless_the_program_sees_their_number() {
    let mut old = sweep([("row", table(["n", "m"], "1,a;2,b;2,b;"))]);
    let mut new = sweep([("row", table(["m", "n"], "a,1;b,1;b,2;b,2;b,2;"))]);
    assert_eq!(sources(old.clone(), new.clone()), [Some(0), None, Some(1), Some(2), None]);
    old.args.push("{row}".to_owned());
    new.args.push("{row}".to_owned());
    assert_eq!(sources(old, new), [Some(0), None, None, None, None]);
}

#[test]
fn unit_with_a_changed_file_does_not_match() {
    let reading = |files| {
        let inputs = vec![Input { path: "data".to_owned(), source: Source::Axis("n".to_owned()) }];
        Draft { inputs, ..sweep([("n", Values::Files(files))]) }
    };
    let old = reading(vec![file("b", "1"), file("c", "2")]);
    let new = reading(vec![file("a", "1"), file("b", "1"), file("c", "3")]);
    assert_eq!(sources(old, new), [None, Some(0), None]);
}

#[test]
fn only_changes_that_cannot_affect_a_result_allow_reuse() {
    let mut old = sweep([("n", Values::List(vec!["1".to_owned()]))]);
    old.inputs.push(Input { path: "a".to_owned(), source: Source::Fixed(file("a", "1")) });
    let after = |change: fn(&mut Draft)| {
        let mut new = old.clone();
        change(&mut new);
        reuse::check(&seeded(old.clone()), &seeded(new)).err()
    };
    let key = |key| Some(Mismatch::Key(key));
    assert_eq!(after(|it| it.app.module = Digest::of(b"other")), key("module"));
    assert_eq!(after(|it| it.args.clear()), key("args"));
    assert_eq!(after(|it| it.env.extend([("A".to_owned(), String::new())])), key("env"));
    assert_eq!(after(|it| it.inputs[0].source = Source::Fixed(file("a", "2"))), key("input"));
    assert_eq!(after(|it| it.stdin = Some(Source::Fixed(file("a", "1")))), key("stdin"));
    assert_eq!(after(|it| it.outputs.clear()), key("outputs"));
    assert_eq!(after(|it| it.app.memory_bytes_max *= 2), Some(Mismatch::Memory(1 << 20)));
    assert_eq!(after(|it| it.policy.output_bytes_max = 1), Some(Mismatch::OutputLimit));
    assert_eq!(after(|it| it.policy.quorum = 3), Some(Mismatch::Assurance));
    assert_eq!(after(|it| it.policy = confidence_policy()), Some(Mismatch::Assurance));
    let add_axis =
        |it: &mut Draft| it.axes.push(Axis { name: "m".to_owned(), ..it.axes[0].clone() });
    assert_eq!(after(add_axis), Some(Mismatch::Parameters));
    assert_eq!(after(|it| (it.policy.quorum, it.policy.cpu_ms_max) = (1, Span(9))), None);
    let unseeded = Manifest::new(old.clone()).unwrap();
    assert_eq!(reuse::check(&unseeded, &seeded(old.clone())).err(), key("seed"));

    old.policy = confidence_policy();
    let mut strict = old.clone();
    strict.policy.confidence.as_mut().unwrap().error_ppb /= 2;
    let old = seeded(old);
    let strict = seeded(strict);
    assert_eq!(reuse::check(&strict, &old), Ok(()));
    assert_eq!(reuse::check(&old, &strict), Err(Mismatch::Assurance));
}
