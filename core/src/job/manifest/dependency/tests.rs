//! Tests of dependency edges, input paths and limits.

use std::collections::BTreeSet;

use super::*;
use crate::job::manifest::{Axis, Values};

fn axis(name: &str, count: i64) -> Axis {
    Axis { name: name.to_owned(), values: Values::Range { start: 1, end: count, step: 1 } }
}

fn on_stage(selection: Selection, is_first_only: bool, path: &str) -> Dependency {
    let origin = Origin::Stage { manifest: Digest::of(b"stage"), selection, is_first_only };
    Dependency {
        origin,
        output: "out".to_owned(),
        path: Some(path.to_owned()),
        if_missing: Default::default(),
        is_control: false,
    }
}

/// The source has axes of 4, 3, 2 and 5; this job of 2, 5, 7 and 3.
fn grid(is_first_only: bool, path: &str) -> Dependencies {
    let at = AxisMatch::At { position: 3, length: 4 };
    let matches = vec![at, AxisMatch::Same(3), AxisMatch::All(axis("k", 2)), AxisMatch::Same(1)];
    Dependencies::new(
        vec![2, 5, 7, 3],
        vec![on_stage(Selection::Grid(matches), is_first_only, path)],
    )
    .unwrap()
}

#[test]
fn forward_and_backward_edges_match_definition() {
    for is_first_only in [false, true] {
        let dependencies = grid(is_first_only, "all");
        let all = (0..210).flat_map(|unit| (0..120).map(move |source| (unit, source)));
        let expected: BTreeSet<(u32, u32)> = all
            .filter(|(unit, source)| {
                source / 30 == 3 && source / 10 % 3 == unit % 3 && source % 5 == unit / 21 % 5
            })
            .filter(|(unit, _)| !is_first_only || *unit < 105)
            .collect();
        let forward = (0..210)
            .flat_map(|unit| dependencies.predecessors(unit).map(move |it| (unit, it.unit)));
        assert_eq!(forward.collect::<BTreeSet<_>>(), expected);
        let dependents = |source| {
            (0..).map_while(move |nth| {
                Some((grid(is_first_only, "all").dependent(0, source, nth)?, source))
            })
        };
        assert_eq!((0..120).flat_map(dependents).collect::<BTreeSet<_>>(), expected);
    }
}

#[test]
fn gathered_inputs_are_numbered_or_named_by_their_parameters() {
    let paths = |it: Dependencies| {
        it.predecessors(0).filter_map(|input| it.path(input)).collect::<Vec<_>>()
    };
    assert_eq!(paths(grid(false, "all")), ["all/090/out", "all/095/out"]);
    assert_eq!(paths(grid(false, "k{k}.txt")), ["k1.txt", "k2.txt"]);
}

#[test]
fn a_scan_can_resume_at_any_predecessor() {
    let listed = Selection::Listed { units_total: 9, pairs: vec![(0, 1), (1, 2), (1, 8)] };
    let previous = Dependency {
        origin: Origin::Previous { first: None, gathered: Vec::new() },
        ..on_stage(listed.clone(), false, "p")
    };
    let dependencies =
        Dependencies::new(vec![2], vec![previous, on_stage(listed, false, "l")]).unwrap();
    let units =
        |skip| dependencies.predecessors_from(1, skip).map(|it| it.unit).collect::<Vec<_>>();
    assert_eq!([0, 1, 2, 3].map(units), [vec![0, 2, 8], vec![2, 8], vec![8], vec![]]);
}

#[test]
fn edges_that_do_not_fit_are_refused() {
    let error = |lengths: &[u32], selection| {
        Dependencies::new(lengths.to_vec(), vec![on_stage(selection, false, "p")]).unwrap_err()
    };
    for matches in [
        vec![AxisMatch::Same(1)],
        vec![AxisMatch::Same(0); 2],
        vec![AxisMatch::At { position: 2, length: 2 }],
    ] {
        assert_eq!(error(&[3], Selection::Grid(matches)), DependencyError::Axes);
    }
    for pairs in [vec![(3, 0)], vec![(0, 2)], vec![(1, 0), (0, 0)], vec![(0, 0), (0, 0)]] {
        assert_eq!(
            error(&[3], Selection::Listed { units_total: 2, pairs }),
            DependencyError::Pairs
        );
    }
    let all = Selection::Grid(vec![AxisMatch::All(axis("k", 20_000))]);
    assert_eq!(error(&[20_000], all), DependencyError::Edges(400_000_000));
}

#[test]
fn question_digest_covers_inputs_of_dependent_units() {
    let [manifest, a, b] = [b"m", b"a", b"b"].map(|it| Digest::of(it));
    assert_eq!(question(manifest, None), manifest);
    assert_eq!(BTreeSet::from([None, Some(a), Some(b)].map(|it| question(manifest, it))).len(), 3);
}
