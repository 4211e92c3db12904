//! Stages that read several others: no unit and no input is dropped silently.

use std::fs;

use super::script::{contents, printed, submit, verify, write};
use crate::grid::Grid;

/// Stage `a` has the samples x and y, `b` only y, `c` y and z, and `d` those of `a` in a table.
const SOURCES: &str = "
[[stage]]
name = 'a'
args = ['print', 'a{s}']
axis = [{ name = 's', values = ['x', 'y'] }]

[[stage]]
name = 'b'
args = ['print', 'b{s}']
axis = [{ name = 's', values = ['y'] }]

[[stage]]
name = 'c'
args = ['print', 'c{s}']
axis = [{ name = 's', values = ['y', 'z'] }]

[[stage]]
name = 'd'
args = ['print', 'd{s}']
axis = [{ table = 'd.csv' }]

[[stage]]
name = 'e'
args = ['print', '{kind}{s}']
axis = [{ table = 'e.csv' }]
";

fn write_sheets(grid: &Grid) {
    fs::write(grid.path("d.csv"), "s,other\ny,\nx,typo\n").unwrap();
    fs::write(grid.path("e.csv"), "id,s,kind\n1,x,T\n2,y,T\n3,x,N\n").unwrap();
}

/// A stage that prints its inputs, which have these keys.
fn reader(name: &str, inputs: [&str; 2]) -> String {
    let [first, second] = inputs;
    format!(
        "[[stage]]\nname = '{name}'\nargs = ['list', '{{input:all}}']\n\
         input = [{{ path = 'all/1', {first} }}, {{ path = 'all/2', {second} }}]\n"
    )
}

#[test]
fn order_of_inputs_does_not_decide_which_units_exist() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    write_sheets(&grid);
    let [b, c] = ["b", "c"].map(|name| format!("stage = '{name}', optional = true"));
    let normal = "stage = 'e', at = { kind = 'N', s = '{s}' }, optional = true";
    let cases = [
        ("ab", ["stage = 'a'", &b], "ax ay by "),
        ("ba", [&b, "stage = 'a'"], "ax by ay "),
        ("ca", [&c, "stage = 'a'"], "ax cy ay "),
        ("bc", [&b, &c], "by cy cz "),
        ("sheets", ["stage = 'e', at.kind = 'T'", "stage = 'd'"], "Tx dx Ty dy "),
        ("pairs", ["stage = 'e', at.kind = 'T'", normal], "Tx Nx Ty "),
    ];
    let readers: String = cases.iter().map(|(name, inputs, _)| reader(name, *inputs)).collect();
    let files = grid.finish(submit(&grid, &format!("{SOURCES}{readers}"), &[]));
    for (name, _, expected) in cases {
        assert_eq!(contents(&files, &format!("{name}/")).replace('\n', " "), expected, "{name}");
    }
}

#[test]
fn inputs_that_do_not_match_are_refused() {
    let grid = Grid::start();
    write_sheets(&grid);
    let normal = "stage = 'e', at.kind = 'N'";
    for (inputs, expected) in [
        (["stage = 'a'", "stage = 'b'"], r#"s = "x" has no matching unit"#),
        (["stage = 'b'", "stage = 'a'"], r#"s = "x" has no matching unit"#),
        (
            ["stage = 'e', at.kind = 'T'", &format!("{normal}, optional = true")],
            "no unit would read",
        ),
        (
            ["stage = 'd'", "stage = 'd', at.s = '{other}', optional = true"],
            r#"refers to s = "typo""#,
        ),
    ] {
        let file = write(&grid, &format!("{SOURCES}{}", reader("both", inputs)));
        let message = grid.fails(2, &["submit", &file]);
        assert!(message.contains(expected), "{inputs:?}: {message}");
    }
}

const SPLIT: &str = "
[[stage]]
name = 'split'
args = ['only', '{s}', 'x', 'write', 'part-1', '{s}']
outputs = ['part-*']
axis = [{ name = 's', values = ['x', 'y'] }]

[[stage]]
name = 'each'
args = ['print', '{s}']
axis = [{ name = 'part', stage = 'split', files = 'part-*' }]
";

#[test]
fn fan_out_fails_a_unit_for_a_required_pattern_without_files() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    submit(&grid, SPLIT, &[]);
    assert!(grid.fails(1, &["watch", "3"]).contains("1 failed"));
    let fetched = printed(&grid, &["fetch", "3", "--to", &grid.text("results")]);
    assert!(fetched.contains("`part-*` of unit 1/1, which did not write"), "{fetched}");
}

#[test]
fn later_job_reads_a_fan_out_by_any_of_its_numbers() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    grid.finish(submit(
        &grid,
        &SPLIT.replace("outputs =", "optional = ['part-*']\noutputs ="),
        &[],
    ));
    for number in 2..=4 {
        let input = format!("input = [{{ job = {number}, gather = true, path = 'all{number}' }}]");
        let job = submit(&grid, &format!("args = ['list', '{{input:all{number}}}']\n{input}"), &[]);
        assert_eq!(contents(&grid.finish(job), "0"), "x\n");
        verify(&grid, job);
    }
    grid.ok(&["check", &grid.text("job.toml")]);
}
