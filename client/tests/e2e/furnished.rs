//! A program that knows nothing of the grid, one unit for each row of a table, and two volunteers who agree.

use std::fs;

use crate::grid::Grid;

/// A C program that works in its own folder: `worker/tests/guests/home.c`.
const PROGRAM: &[u8] = include_bytes!("../../../worker/tests/guests/home.wasm");

#[test]
fn a_table_of_runs_of_a_program_that_has_a_folder_of_its_own() {
    let grid = Grid::with_workers(&["ada", "bert"]);
    fs::write(grid.path("home.wasm"), PROGRAM).unwrap();
    fs::write(grid.path("numbers.txt"), "41").unwrap();
    // As a spreadsheet of a country with decimal commas saves it.
    fs::write(grid.path("runs.csv"), "\u{feff}run;mass\r\nfirst;1,5\r\nsecond;2\r\n;\r\n").unwrap();
    let text = r#"
        name = "home"
        module = "home.wasm"
        stdin = { file = "numbers.txt" }
        env = { RUN = "{run} at {mass}" }
        outputs = ["plots/", "lat*"]
        input = [{ path = "input.txt", file = "numbers.txt" }]
        axis = [{ table = "runs.csv" }]
    "#;
    let path = grid.path("job.toml");
    fs::write(&path, text).unwrap();
    let checked = grid.ok(&[
        "check",
        &path.to_string_lossy(),
        "--set",
        "run=second",
        "--keep",
        &grid.text("tried"),
    ]);
    assert!(checked.contains("unit 1 of 2") && checked.contains("profile 3"), "{checked}");
    assert_eq!(fs::read_to_string(grid.path("tried/plots/a.txt")).unwrap(), "plot\n");
    let printed = fs::read_to_string(grid.path("tried/stdout")).unwrap();
    assert!(
        checked.contains(&format!("printed   {}", printed.lines().next().unwrap())),
        "{checked}"
    );
    assert!(checked.contains("\ndisk ") && !checked.contains("\ndisk      0"), "{checked}");

    let fetched = grid.finish(grid.submit(&path));
    let text = |name: &str| String::from_utf8(fetched[name].clone()).unwrap();
    assert!(text("0/stdout").contains("RUN=first at 1.5\n"), "{}", text("0/stdout"));
    assert!(text("1/stdout").contains("RUN=second at 2\n"), "{}", text("1/stdout"));
    assert_eq!(
        (text("0/latest"), text("1/plots/b.txt")),
        ("plot\n".to_owned(), "plot\n".to_owned())
    );
    let table = text("results.csv");
    assert!(table.starts_with("unit,run,mass,outcome,"), "{table}");
    assert!(table.contains("\n0,first,1.5,done,latest,0/latest,5,"), "{table}");
    // What nobody named stays behind.
    assert!(!fetched.keys().any(|name| name.contains("scratch")), "{:?}", fetched.keys());
}
