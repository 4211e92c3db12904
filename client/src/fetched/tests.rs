//! Tests the verification of intact and modified results folders.

use std::fs;

use super::*;
use crate::layout::csv_line;

/// A folder with two files, one failed unit and one unit without outputs.
fn folder() -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("0-a.txt"), "x").unwrap();
    fs::write(dir.path().join("2-a.txt"), "").unwrap();
    let (x, empty) = (Digest::of(b"x").to_string(), Digest::of(b"").to_string());
    write(
        &dir,
        &[
            &["unit", "p", "outcome", "output", "file", "size_bytes", "blake3"],
            &["0", "1,5\n", "done", "a.txt", "0-a.txt", "1", &x],
            &["1", "\"", "failed: it said, \"no\"", "", "", "", ""],
            &["2", "", "done", "a.txt", "2-a.txt", "0", &empty],
            &["3", "", "done", "", "", "", ""],
        ],
    );
    dir
}

fn write(dir: &tempfile::TempDir, records: &[&[&str]]) {
    let lines: Vec<String> = records.iter().map(|record| csv_line(record) + "\n").collect();
    fs::write(dir.path().join(INDEX_FILE), lines.concat()).unwrap();
}

#[test]
fn folder_digest_covers_its_outputs() {
    let mut results = Results::default();
    results.add(0, "a.txt", &Digest::of(b"x"), 1);
    results.add(2, "a.txt", &Digest::of(b""), 0);
    assert_eq!(digest(folder().path()).unwrap(), results.digest());
}

#[test]
fn changed_or_missing_file_is_an_error() {
    let dir = folder();
    let path = dir.path().join("0-a.txt");
    for other in ["y", "xx", ""] {
        fs::write(&path, other).unwrap();
        assert!(matches!(digest(dir.path()), Err(FetchedError::Changed(file)) if file == path));
    }
    fs::remove_file(&path).unwrap();
    assert!(matches!(digest(dir.path()), Err(FetchedError::Io { .. })));
}

#[test]
fn invalid_table_reports_line_and_cause() {
    let dir = folder();
    let original = fs::read_to_string(dir.path().join(INDEX_FILE)).unwrap();
    let error_after_edit = |from: &str, to: &str| {
        assert!(original.contains(from), "{from}");
        fs::write(dir.path().join(INDEX_FILE), original.replacen(from, to, 1)).unwrap();
        match digest(dir.path()) {
            Err(FetchedError::Table { line, what, .. }) => (line, what),
            other => panic!("{from} to {to}: {other:?}"),
        }
    };
    assert_eq!(error_after_edit("unit,p", "p,unit").0, 1);
    assert!(error_after_edit("0-a.txt", "../0-a.txt").1.contains("not a plain relative path"));
    assert!(error_after_edit("2,,done", "0,,done").1.contains("out of order"));
    assert!(error_after_edit(",done,", ",perhaps,").1.contains("outcome"));
    assert!(error_after_edit("2,,done", "2,done").1.contains("cells, found 6"));
    assert!(error_after_edit("2,,done", "two,,done").1.contains("`unit`"));
    assert!(error_after_edit("failed", &"f".repeat(1_100_000)).1.contains("too long"));
    assert!(error_after_edit(&original, &original[..original.len() - 1]).1.contains("truncated"));
}
