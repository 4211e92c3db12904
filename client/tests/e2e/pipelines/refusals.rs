//! Job files that cannot work are refused before anything is submitted.

use std::fs;

use super::script::{printed, write};
use crate::grid::Grid;

const SOURCE: &str = "[[stage]]\nname = 'a'\noutputs = ['{s}.txt', 'part-*', 'rows']\n\
                      axis = [{ table = 's.csv' }]\n";

#[test]
fn mistakes_are_named_with_their_line() {
    let grid = Grid::start();
    fs::write(grid.path("s.csv"), "s,g,f,e\nx,1,s.csv,s.csv\ny,1,absent.fq,\n").unwrap();
    let cases = [
        ("input = [{ stage = 'a', output = 'z.txt' }]", r#"would read "z.txt""#),
        ("input = [{ stage = 'a', output = 'part-{m}' }]", r#""m" is not a parameter"#),
        (
            "input = [{ stage = 'a', output = 'part-*', gather = true, path = 'x' }]\n\
             args = ['{input:y}']",
            "matches no input",
        ),
        ("input = [{ stage = 'a', output = 'rows', group_by = ['h'] }]", r#"has no axis "h""#),
        ("input = [{ stage = 'a', output = 'rows', gather = true, path = '{g}' }]", "input.path"),
        (
            "axis = [{ name = 'n', values = ['x', 'z'] }]\n\
             input = [{ stage = 'a', output = 'rows', at.s = '{n}' }]",
            r#"n = "z" has no matching unit"#,
        ),
        ("stdin = { stage = 'a', output = 'part-*' }", "stdin is one file"),
        ("input = [{ stage = 'a', output = 'rows' }, { axis = 'f', path = 'f' }]", "absent.fq"),
        (
            "input = [{ stage = 'a', output = 'rows' }, { axis = 'e', path = 'e' }]",
            "has no file in row 2",
        ),
        (
            "axis = [{ name = 'p', stage = 'a', files = 'part-*', lines = 'rows' }]",
            "set exactly one of",
        ),
        ("axis = [{ name = 'p', stage = 'a', lines = 'other' }]", "is not an output of stage `a`"),
        ("axis = [{ stage = 'a', table = 'rows' }]", "`columns` is missing"),
        ("axis = [{ stage = 'a', table = 'rows', columns = ['g'] }]", "already a parameter"),
        ("optional = ['x']", "is not an entry of `outputs`"),
        ("stop.output = 'hit'", "must be listed in `outputs`"),
        ("stop = {}", "set `output`, `failures` or both"),
        (
            "stop.failures = 1\nconfidence = '1e-2 against 20 % lying'",
            "cannot be used with `confidence`",
        ),
    ];
    let wrong_reply = |(keys, expected): &(&str, &str)| {
        let file = write(&grid, &format!("{SOURCE}[[stage]]\nname = 'b'\n{keys}"));
        let message = printed(&grid, &["submit", &file]);
        let has_line = ["job.toml:9:", "job.toml:10:"].iter().any(|it| message.contains(it));
        (!message.contains(expected) || !has_line).then(|| format!("{keys}: {message}"))
    };
    let wrong: String = cases.iter().filter_map(wrong_reply).collect();
    assert!(wrong.is_empty(), "{wrong}");
    assert_eq!(grid.json(&["jobs", "--json"]), serde_json::json!([]));
}
