//! The operator says what a scientist may have.

mod sweeps;

use serde_json::Value;

use crate::examples::short_mersenne;
use crate::grid::{Grid, graphs_job};
use crate::process::stderr;

#[test]
fn the_operator_bounds_what_a_scientist_has() {
    let grid = Grid::start();
    let data = grid.text("coordinator");
    let listed = || {
        let all = grid.json(&["scientists", "--data", &data, "--json"]);
        // The coordinator's owner is one, too.
        let joined = |it: &&Value| it["name"] != "operator";
        all.as_array().unwrap().iter().find(joined).unwrap().clone()
    };
    let name = listed()["name"].as_str().unwrap().to_owned();
    grid.submit(&short_mersenne(&grid));

    let bounds = ["--share", "2", "--jobs", "1", "--stored", "50 GB"];
    let said = grid.ok(&[&["scientist", &name, "--data", &data][..], &bounds].concat());
    assert!(said.contains("1 of 1\n") && said.contains(" of 46.5 GiB\n"), "{said}");
    let job_file = graphs_job();
    let refused = grid.run(&["submit", &job_file.to_string_lossy()]);
    let why = format!("open jobs of {name}: 1, and there may be 1; wait until one ends");
    assert!(stderr(&refused).contains(&why), "{}", stderr(&refused));

    grid.ok(&["scientist", &name, "--data", &data, "--jobs", "none"]);
    grid.submit(&job_file);
    let now = listed();
    assert_eq!(
        (&now["jobs_open"], &now["jobs_max"], &now["share"]),
        (&2.into(), &Value::Null, &2.into())
    );
}
