//! Compares the time from submission to the last result for dependent and independent units.
//!
//! Run it with `cargo bench -p manyhands-coordinator -- workflows`.

use std::time::{Duration, Instant};

use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::{Axis, Dependency, Draft, Manifest, Values, profile};
use manyhands_proto::convert::encode_manifest;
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

fn trajectories(width: u32) -> Manifest {
    let mut draft = draft("trajectories", width);
    let values = Values::Range { start: 1, end: GENERATIONS.into(), step: 1 };
    draft.axes.insert(0, Axis { name: "generation".to_owned(), values });
    with_dependency(draft, Origin::Previous { first: None })
}

fn gather(source: &Manifest) -> Manifest {
    let selection = Selection::Grid(vec![AxisMatch::All(source.draft().axes[0].clone())]);
    let manifest = encode_manifest(source).unwrap().1;
    with_dependency(draft("gather", 1), Origin::Stage { manifest, selection, is_first_only: false })
}

fn with_dependency(mut draft: Draft, origin: Origin) -> Manifest {
    draft.app.profile = profile::DEPENDENT;
    let input = Dependency { origin, output: "stdout".to_owned(), path: Some("in".to_owned()) };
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
