//! What `edition = 2` changes, and the warnings that files without it get.

use std::collections::BTreeSet;
use std::fs;

use super::script::{computed, contents, printed, submit, verify, write};
use crate::grid::Grid;

const SIGNAL_AND_NOISE: &str = r#"
seed = 42
[[stage]]
name = "signal"
args = ["random"]
axis = [{ name = "n", values = [1, 2, 3] }]

[[stage]]
name = "noise"
args = ["random"]
input = [{ stage = "signal" }]
"#;

fn grid() -> Grid {
    Grid::with_workers(&["ada", "grace"])
}

/// What `check` and `submit --dry-run` print.
fn notices(grid: &Grid, body: &str) -> [String; 2] {
    let file = write(grid, body);
    [printed(grid, &["check", &file]), printed(grid, &["submit", &file, "--dry-run"])]
}

#[track_caller]
fn assert_warns(grid: &Grid, body: &str, parts: &[&str]) {
    for text in notices(grid, body) {
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }
}

#[track_caller]
fn assert_silent(grid: &Grid, body: &str) {
    for text in notices(grid, body) {
        assert!(!text.contains("warning") && !text.contains("error"), "{text}");
    }
}

#[test]
fn stages_share_random_numbers_only_on_request_or_with_a_warning() {
    let grid = grid();
    let draws = |keys: &str| -> BTreeSet<Vec<u8>> {
        let files = grid.finish(submit(&grid, &format!("{keys}{SIGNAL_AND_NOISE}"), &[]));
        files.into_iter().filter(|(name, _)| name.ends_with("stdout")).map(|it| it.1).collect()
    };
    let released = draws("");
    assert_eq!(released.len(), 3);
    assert_warns(&grid, SIGNAL_AND_NOISE, &["same random numbers", "`edition = 2`"]);
    assert_eq!(draws("edition = 2\nstreams = 'common'"), released);
    let independent = draws("edition = 2");
    assert_eq!(independent.len(), 6);
    assert_eq!(draws("streams = 'independent'"), independent);
    for keys in ["edition = 2", "streams = 'common'"] {
        assert_silent(&grid, &format!("{keys}{SIGNAL_AND_NOISE}"));
    }
}

#[test]
fn invalid_edition_and_streams_are_refused() {
    let grid = Grid::start();
    for (body, message) in [
        ("edition = 3", "reads editions 1 and 2"),
        ("[[stage]]\nname = 'a'\nedition = 2", "move it to the top"),
        ("streams = 'common'", "need a `seed`"),
    ] {
        let error = grid.fails(2, &["check", &write(&grid, body)]);
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn check_warns_about_identical_replicates() {
    let grid = Grid::start();
    let job = |args: &str, axis: &str| {
        format!("env.A = 1\nargs = [{args}]\naxis = [{{ name = '{axis}', values = [1, 2] }}]")
    };
    for (args, axis, is_warned) in [
        ("'print', 'x'", "n", true),
        ("'print', 'x', 'quit', '{replicate}', '0'", "replicate", true),
        ("'print', 'x', 'quit', '{size}', '0'", "size", false),
        ("'print', '{replicate}'", "replicate", false),
        ("'random'", "n", false),
    ] {
        let text = printed(&grid, &["check", &write(&grid, &job(args, axis))]);
        assert_eq!(text.contains("give identical outputs"), is_warned, "{args}: {text}");
    }
}

#[test]
fn numbered_pieces_are_gathered_in_natural_order() {
    let grid = grid();
    let split = "[[stage]]\nname = 'split'\noutputs = ['part-*']\n\
        args = ['write', 'part-1', '1', 'write', 'part-2', '2', 'write', 'part-10', '10']\n";
    let each = "[[stage]]\nname = 'each'\nargs = ['cat', 'piece']\n\
        input = [{ axis = 'part', path = 'piece' }]\naxis = [{ name = 'part', files = 'part-*'";
    let join = "[[stage]]\nname = 'join'\nargs = ['list', '{input:all}']\n\
        input = [{ gather = true, path = 'all', stage = ";
    for number in [1, 2, 10] {
        fs::write(grid.path(&format!("part-{number}")), format!("{number}\n")).unwrap();
    }
    for body in [
        format!("{split}{each}, stage = 'split' }}]\n{join}'each' }}]"),
        format!("{split}{join}'split' }}]"),
        format!("{each} }}]\n{join}'each' }}]"),
    ] {
        assert_warns(&grid, &body, &["alphabetical order", "`edition = 2`"]);
        assert_eq!(contents(&grid.finish(submit(&grid, &body, &[])), "join/"), "1\n10\n2\n");
        let body = format!("edition = 2\n{body}");
        assert_silent(&grid, &body);
        let job = submit(&grid, &body, &[]);
        assert_eq!(contents(&grid.finish(job), "join/"), "1\n2\n10\n", "{body}");
        verify(&grid, job);
    }
}

const GROUPS: &str = r#"
[[stage]]
name = "align"
args = ["print", "{sample}:{unit}:{row}"]
axis = [{ table = "sheet.csv" }]

[[stage]]
name = "merge"
args = ["list", "{input:align}"]
input = [{ stage = "align", group_by = ["patient"] }]
"#;

#[test]
fn edited_sheet_gives_what_its_author_meant() {
    let grid = grid();
    let sheet = "sample,patient,unit,row\ns1,p,1,A\n#s2,p,2,B\n\"#3\",p,3,C\n";
    fs::write(grid.path("sheet.csv"), sheet).unwrap();
    let merged = |body: &str| contents(&grid.finish(submit(&grid, body, &[])), "merge/");
    assert_warns(&grid, GROUPS, &["sheet.csv:3", "starts with `#`", "`edition = 2`"]);
    assert_eq!(merged(GROUPS), "s1:1:A\n#s2:2:B\n#3:3:C\n");

    let body = format!("edition = 2{GROUPS}");
    assert_eq!(merged(&body), "s1:1:A\n#3:3:C\n");
    fs::write(grid.path("sheet.csv"), format!("{sheet}# a remark\ns4,,4,D\n")).unwrap();
    assert_warns(&grid, &body, &["`#` (2 in all)", "sheet.csv:6", "`patient` is empty (1 in all)"]);
}

#[test]
fn gathered_paths_may_come_from_values_with_colons() {
    let grid = grid();
    let body = "[[stage]]\nname = 'call'\nargs = ['print', '{interval}']\n\
        axis = [{ name = 'interval', values = ['chr1:1-100', 'chr2:1-50'] }]\n\
        [[stage]]\nname = 'join'\nargs = ['cat', 'chr2_1-50.vcf', 'cat', 'chr1_1-100.vcf']\n\
        input = [{ stage = 'call', gather = true, path = '{interval}.vcf' }]";
    let job = submit(&grid, body, &[]);
    assert_eq!(contents(&grid.finish(job), "join/"), "chr2:1-50\nchr1:1-100\n");
    verify(&grid, job);
}

#[test]
fn previous_may_name_an_inherited_axis() {
    let grid = grid();
    let body = "[[stage]]\nname = 'demand'\nargs = ['print', '{year}']\n\
        axis = [{ name = 'year', values = [2030, 2040] }]\n\
        [[stage]]\nname = 'solve'\nargs = ['list', '{input:before}', 'demand']\n\
        input = [{ stage = 'demand', path = 'demand' }, { previous = 'year', path = 'before' }]";
    assert_eq!(contents(&grid.finish(submit(&grid, body, &[])), "solve/"), "2030\n2030\n2040\n");
}

#[test]
fn reuse_flag_keeps_the_random_results_of_a_workflow() {
    let mut grid = grid();
    let body = SIGNAL_AND_NOISE.replace("seed = 42", "");
    let first = submit(&grid, &body, &[]);
    let earlier = grid.finish(first);
    grid.crash_coordinator();
    let extended = body.replace("3]", "3, 4]");
    let job = submit(&grid, &extended, &["--reuse", &first.0.to_string()]);
    let files = grid.finish(job);
    assert_eq!(computed(&grid), 8);
    let outputs = earlier.iter().filter(|(name, _)| name.ends_with("stdout"));
    assert_eq!(outputs.filter(|(name, bytes)| files[*name] == **bytes).count(), 6);
    verify(&grid, job);
    grid.finish(submit(&grid, &body.replace("3]", "3, 5]"), &[]));
    assert_eq!(computed(&grid), 16, "without the flag, nothing random is reused");
}
