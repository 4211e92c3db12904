//! Compares the time from submission to the last result for dependent and independent units.
//!
//! Run it with `cargo bench -p manyhands-coordinator -- workflows`. With `resubmit` instead, it
//! measures how soon a finished workflow with one more sample hands out that sample's units.

use std::time::{Duration, Instant};

use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::{Axis, Dependency, Draft, Manifest, Values, profile};
use manyhands_proto::convert::encode_manifest;
use manyhands_proto::v1;
use manyhands_test_support::job::{draft, manifest};

use crate::grid::Grid;
use crate::load::Hosts;

const GENERATIONS: u32 = 100;

pub(crate) async fn measure() {
    for units in [2_000, 10_000, 20_000] {
        let source = manifest("source", units);
        let alone = seconds(std::slice::from_ref(&source)).await;
        let gathered = seconds(&[source.clone(), gather(&source)]).await;
        println!("figure fan_in_{units}_s {gathered:.2} s");
        println!("figure fan_in_{units}_over_source {:.3} ratio", gathered / alone);
    }
    for width in [1_000, 10_000] {
        let units = width * GENERATIONS;
        let independent = seconds(&[manifest("independent", units)]).await;
        let dependent = seconds(&[trajectories(width)]).await;
        println!("figure dependent_{units}_per_s {:.0} per_s", f64::from(units) / dependent);
        println!("figure dependent_{units}_over_independent {:.3} ratio", independent / dependent);
    }
}

pub(crate) async fn measure_resubmission() {
    for units in [100_000, 1_000_000] {
        let grid = Grid::start(tempfile::tempdir().unwrap()).await;
        let hosts = Hosts::connect(&grid, 100, 10).await;
        let first_run = Instant::now();
        let first = grid.submit_workflow(&two_stages(units / 2)).await;
        wait(&grid, first, |job| job.ended_at_ms.is_some()).await;
        let (first_run, started_at) = (first_run.elapsed(), Instant::now());
        let second = grid.submit_workflow(&two_stages(units / 2 + 1)).await;
        let is_computed =
            |job: &v1::Job| job.units.is_some_and(|it| it.done + it.open > job.reused);
        wait(&grid, second, is_computed).await;
        let handed_out = started_at.elapsed().as_secs_f64();
        wait(&grid, second, |job| job.ended_at_ms.is_some()).await;
        let ended = started_at.elapsed().as_secs_f64();
        assert_eq!(grid.job(second).await.reused, u64::from(units));
        println!("figure resubmit_{units}_first_lease_s {handed_out:.1} s");
        println!("figure resubmit_{units}_end_s {ended:.1} s");
        println!(
            "figure resubmit_{units}_over_first_run {:.3} ratio",
            ended / first_run.as_secs_f64()
        );
        hosts.stop().await;
        grid.stop().await;
    }
}

async fn wait(grid: &Grid, job: u64, condition: impl Fn(&v1::Job) -> bool) {
    while !condition(&grid.job(job).await) {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// A stage with a unit for each sample, and one that reads it.
fn two_stages(samples: u32) -> [Manifest; 2] {
    let mut first = draft("study/align", samples);
    first.app.profile = profile::DEPENDENT;
    let first = Manifest::new(first).unwrap().with_seed(Some(1)).unwrap();
    let (manifest, selection) =
        (encode_manifest(&first).unwrap().1, Selection::Grid(vec![AxisMatch::Same(0)]));
    let origin = Origin::Stage { manifest, selection, is_first_only: false };
    [first, with_dependency(draft("study/measure", samples), origin).with_seed(Some(1)).unwrap()]
}

fn trajectories(width: u32) -> Manifest {
    let mut draft = draft("trajectories", width);
    let values = Values::Range { start: 1, end: GENERATIONS.into(), step: 1 };
    draft.axes.insert(0, Axis { name: "generation".to_owned(), values });
    with_dependency(draft, Origin::Previous { first: None, gathered: Vec::new() })
}

fn gather(source: &Manifest) -> Manifest {
    let selection = Selection::Grid(vec![AxisMatch::All(source.draft().axes[0].clone())]);
    let manifest = encode_manifest(source).unwrap().1;
    with_dependency(draft("gather", 1), Origin::Stage { manifest, selection, is_first_only: false })
}

fn with_dependency(mut draft: Draft, origin: Origin) -> Manifest {
    draft.app.profile = profile::DEPENDENT;
    let input = Dependency::new(origin, "stdout".to_owned(), Some("in".to_owned()));
    Manifest::new(draft).unwrap().with_dependencies(vec![input]).unwrap()
}

/// Runs the jobs on a new coordinator, until the last one is done.
async fn seconds(jobs: &[Manifest]) -> f64 {
    let grid = Grid::start(tempfile::tempdir().unwrap()).await;
    let hosts = Hosts::connect(&grid, 100, 10).await;
    let (started_at, mut last) = (Instant::now(), (0, 0));
    for job in jobs {
        last = (grid.submit_manifest(job).await, u64::from(job.units_total()));
    }
    while grid.done(last.0).await < last.1 {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let elapsed = started_at.elapsed();
    hosts.stop().await;
    grid.stop().await;
    elapsed.as_secs_f64()
}
