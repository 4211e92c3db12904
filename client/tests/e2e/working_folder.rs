//! An unmodified C program that uses its working folder, with one unit per row of a CSV table.

use std::fs;

use crate::grid::Grid;

/// Built from `sandbox/guests/home.c`.
const PROGRAM: &[u8] = include_bytes!("../../../sandbox/guests/home.wasm");

#[test]
fn program_with_a_working_folder_runs_once_per_table_row() {
    let grid = Grid::with_workers(&["ada", "bert"]);
    fs::write(grid.path("home.wasm"), PROGRAM).unwrap();
    fs::write(grid.path("numbers.txt"), "41").unwrap();
    // The format that a spreadsheet saves in a locale with decimal commas.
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
    let report = grid.ok(&[
        "check",
        &path.to_string_lossy(),
        "--set",
        "run=second",
        "--keep",
        &grid.text("tried"),
    ]);
    assert!(report.contains("unit 1 of 2") && report.contains("profile = 3"), "{report}");
    assert_eq!(fs::read_to_string(grid.path("tried/plots/a.txt")).unwrap(), "plot\n");
    let printed = fs::read_to_string(grid.path("tried/stdout")).unwrap();
    assert!(report.contains(&format!("printed   {}", printed.lines().next().unwrap())), "{report}");
    assert!(report.contains("\ndisk ") && !report.contains("\ndisk      0"), "{report}");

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
    // Files that `outputs` does not list are not returned.
    assert!(!fetched.keys().any(|name| name.contains("scratch")), "{:?}", fetched.keys());
}
