//! A finished job that opens again names the cause, and its earlier results stay available.

use crate::grid::Grid;
use crate::http::{Address, free_address};
use crate::process::{stderr, stdout};

#[test]
fn job_of_a_caught_liar_says_why_it_is_open_and_marks_its_results() {
    let site = free_address();
    let mut grid = Grid::start_with(&format!("site.listen = '{site}'"));
    let data = grid.text("coordinator");
    // The group keeps the job open until an honest host joins it.
    let invite = grid.invite(&["--role", "worker", "--group", "lab"]);
    grid.start_worker("mallory", &invite, "always = true\nfault = 'lie'");
    let job = grid.submit(&grid.dice(2, "hosts = 'lab'"));
    let lies = grid.finish(job);

    let probe = grid.submit_text(
        "name = 'probe'\nmodule = 'dice.wasm'\naxis = [{ name = 'n', values = [1, 2, 3] }]",
    );
    grid.wait_until(|grid| grid.job(probe)["units"]["open"] == 3);
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    grid.wait_until(|grid| grid.job(job)["state"] == "open");
    grid.crash_coordinator();
    for command in [&["why", "1"][..], &["why", "1/0"], &["jobs"], &["jobs", "1"]] {
        let output = grid.run(command);
        let text = stdout(&output) + &stderr(&output);
        assert!(text.contains("was caught with a wrong result"), "{command:?}: {text}");
    }
    assert!(grid.ok(&["log", "--data", &data]).contains("reopened job 1"));
    let site = Address { authority: site.to_string(), token: String::new() };
    assert!(site.request("GET", "/jobs/1", "", "").body.contains("results were withdrawn"));
    std::fs::remove_dir_all(grid.path("results-1")).unwrap();
    let withdrawn = grid.fetch(job);
    assert!(withdrawn["0-stdout"] == lies["0-stdout"]);
    assert_eq!(
        String::from_utf8_lossy(&withdrawn["results.csv"]).matches(",withdrawn,").count(),
        2
    );

    grid.ok(&[
        "host",
        "group",
        &grid.host("ada")["id"].to_string(),
        "--to",
        "lab",
        "--data",
        &data,
    ]);
    assert!(grid.finish(job)["0-stdout"] != lies["0-stdout"]);
    assert!(grid.ok(&["why", "1"]).contains("get a new receipt"));
}
