//! The operator sets a scientist's share and quotas.

mod sweeps;

use serde_json::Value;

use crate::examples::short_mersenne;
use crate::grid::{Grid, graphs_job};
use crate::process::stderr;

#[test]
fn operator_sets_a_scientists_quotas() {
    let grid = Grid::start();
    let data = grid.text("coordinator");
    let scientist = || {
        let all = grid.json(&["scientists", "--data", &data, "--json"]);
        // The operator is listed as a scientist too.
        let is_invited = |it: &&Value| it["name"] != "operator";
        all.as_array().unwrap().iter().find(is_invited).unwrap().clone()
    };
    let name = scientist()["name"].as_str().unwrap().to_owned();
    grid.submit(&short_mersenne(&grid));

    let quotas = ["--share", "2", "--jobs", "1", "--stored", "50 GB"];
    let printed = grid.ok(&[&["scientist", &name, "--data", &data][..], &quotas].concat());
    assert!(printed.contains("1 of 1\n") && printed.contains(" of 46.5 GiB\n"), "{printed}");
    let job_file = graphs_job();
    let refused = grid.run(&["submit", &job_file.to_string_lossy()]);
    let expected =
        format!("{name} has reached the limit of open jobs (1 of 1); wait for a job to end");
    assert!(stderr(&refused).contains(&expected), "{}", stderr(&refused));

    grid.ok(&["scientist", &name, "--data", &data, "--jobs", "none"]);
    grid.submit(&job_file);
    let updated = scientist();
    assert_eq!(
        (&updated["jobs_open"], &updated["jobs_max"], &updated["share"]),
        (&2.into(), &Value::Null, &2.into())
    );
}
