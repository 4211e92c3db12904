//! Offline verification of the receipts and ledgers that a coordinator has signed.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;

use crate::grid::{Grid, graphs_job};
use crate::process::{assert_fails, run, stderr, stdout};

/// A third party who has not joined the grid, and has only the scientist's files.
struct Auditor<'a> {
    home: tempfile::TempDir,
    grid: &'a Grid,
}

impl Auditor<'_> {
    fn run(&self, args: &[&str]) -> Output {
        run(self.home.path(), args)
    }

    /// Runs a command that must succeed, and returns its stdout and stderr.
    #[track_caller]
    fn ok(&self, args: &[&str]) -> String {
        let output = self.run(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        stdout(&output) + &stderr(&output)
    }

    /// Asserts that the command rejects a file containing `text`, with `message` in its error.
    #[track_caller]
    fn refused(&self, args: &[&str], text: impl AsRef<[u8]>, message: &str) {
        let forged = self.grid.path("forged");
        fs::write(&forged, text).unwrap();
        let forged = forged.to_string_lossy();
        let args: Vec<&str> = args.iter().copied().chain([forged.as_ref()]).collect();
        crate::bad_input::refused(&self.run(&args), message);
    }
}

/// A grid that has computed a job: its outputs, its receipt and its ledger.
struct Evidence {
    grid: Grid,
    key: String,
    results: PathBuf,
    receipt: PathBuf,
    ledger: PathBuf,
}

fn evidence() -> Evidence {
    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let job = grid.submit(&graphs_job());
    grid.finish(job);
    let number = job.0.to_string();
    let (receipt, ledger) = (grid.path("receipt.json"), grid.path("ledger.jsonl"));
    fs::write(&receipt, grid.ok(&["receipt", &number, "--json"])).unwrap();
    let table = grid.ok(&["receipt", &number]);
    assert!(table.contains("10 of 10 units done") && table.contains("ada"), "{table}");
    grid.ok(&["ledger", "export", &ledger.to_string_lossy()]);
    let invite = grid.invite(&["--role", "scientist"]);
    let (_, key) = invite.split_once('#').unwrap();
    let key = key.split('.').next().unwrap().to_owned();
    let results = grid.path(&format!("results-{number}"));
    grid.stop_coordinator();
    Evidence { grid, key, results, receipt, ledger }
}

#[test]
fn receipt_outputs_and_ledger_are_verified_without_a_coordinator() {
    let evidence = evidence();
    let auditor = Auditor { home: tempfile::tempdir().unwrap(), grid: &evidence.grid };
    check_receipt(&evidence, &auditor);
    check_outputs(&evidence, &auditor);
    check_ledger(&evidence, &auditor);
}

fn check_receipt(evidence: &Evidence, auditor: &Auditor<'_>) {
    let (key, file) = (evidence.key.as_str(), evidence.receipt.to_string_lossy());
    let printed = auditor.ok(&["verify", &file, "--key", key]);
    assert!(
        printed.contains("10 of 10 units done") && printed.contains("which matches --key"),
        "{printed}"
    );
    assert!(printed.contains("but does not prove"), "{printed}");
    // The scientist's profile has the coordinator's key; the auditor's does not.
    let printed = evidence.grid.ok(&["verify", &file]);
    assert!(printed.contains("the coordinator that you joined"), "{printed}");
    let printed = auditor.ok(&["verify", &file]);
    assert!(printed.contains("anyone can sign"), "{printed}");

    let text = fs::read_to_string(&evidence.receipt).unwrap();
    let receipt: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(receipt["copies"][0], serde_json::json!({"copies": 2, "units": 10}));
    assert_eq!(receipt["coordinator"], key);
    let redirected = evidence.receipt.with_extension("utf16");
    let saved = format!("\u{feff}{}\r\n", text.trim_end());
    fs::write(&redirected, Vec::from_iter(saved.encode_utf16().flat_map(u16::to_le_bytes)))
        .unwrap();
    auditor.ok(&["verify", &redirected.to_string_lossy(), "--key", key]);
    let verify = ["verify"];
    auditor.refused(&verify, text.replace("\"quorum\":2", "\"quorum\":3"), "changed or forged");
    auditor.refused(&verify, &text[..text.len() / 2], "not valid JSON");
    auditor.refused(&verify, "", "not valid JSON");
    auditor.refused(&verify, "{}", "`signature` is missing");
    auditor.refused(&verify, serde_json::to_string_pretty(&receipt).unwrap(), "or reformatted");
    auditor.refused(&verify, text.replace("ada", "\u{0}da"), "not valid JSON");
    auditor.refused(&verify, b"\xff\xfd", "invalid UTF-8 at byte 0");
    auditor.refused(&verify, b"\xff\xfe", "not valid JSON");
    auditor.refused(&verify, vec![b' '; (16 << 20) + 1], "larger than 16777216 bytes");
    let other = "743ykupumuvphleiehavf6xwz3czpt4dexkvmbsxltgeky55mfkq";
    auditor.refused(&verify, text.replace(key, other), "changed or forged");
    auditor.refused(&["verify", "--key", other], &text, "not by 743ykupumuvphlei");
    // A signed ledger head is not valid as a receipt.
    let ledger = fs::read_to_string(&evidence.ledger).unwrap();
    auditor.refused(&verify, ledger.lines().last().unwrap(), "changed or forged");
}

fn check_outputs(evidence: &Evidence, auditor: &Auditor<'_>) {
    let (file, dir) = (evidence.receipt.to_string_lossy(), evidence.results.to_string_lossy());
    let printed = auditor.ok(&["verify", &file, "--outputs", &dir]);
    assert!(printed.contains("10 files"), "{printed}");

    let refused =
        |message| assert_fails(&auditor.run(&["verify", &file, "--outputs", &dir]), 2, message);
    let name = "3-stdout";
    let output = evidence.results.join(name);
    let (table, content) = (evidence.results.join("results.csv"), fs::read(&output).unwrap());
    let original = fs::read_to_string(&table).unwrap();
    fs::write(&output, "a better result").unwrap();
    refused(name);
    // If the table is forged to match, only the receipt's digest reveals the change.
    let line = original.lines().find(|line| line.contains(name)).unwrap();
    let (head, _) = line.split_once(name).unwrap();
    let digest = manyhands_core::base::digest::Digest::of(b"a better result");
    fs::write(&table, original.replace(line, &format!("{head}{name},15,{digest}"))).unwrap();
    refused("does not match the receipt: found");
    fs::write(&output, content).unwrap();
    fs::write(&table, original.replace(&format!("{line}\n"), "")).unwrap();
    refused("9 files");
    fs::write(&table, original.replace(name, "../3-stdout")).unwrap();
    refused("not a plain relative path");
    fs::remove_file(&table).unwrap();
    refused("results.csv");
    fs::write(&table, original).unwrap();
    auditor.ok(&["verify", &file, "--outputs", &dir]);
}

fn check_ledger(evidence: &Evidence, auditor: &Auditor<'_>) {
    let (key, file) = (evidence.key.as_str(), evidence.ledger.to_string_lossy());
    let printed = auditor.ok(&["ledger", "verify", &file, "--key", key]);
    assert!(printed.contains("20 rows, none missing or changed"), "{printed}");
    assert!(printed.contains("VOLUNTEER") && printed.contains("REVOKED"), "{printed}");

    let text = fs::read_to_string(&evidence.ledger).unwrap();
    let lines: Vec<&str> = text.lines().collect();
    let joined = |lines: &[&str]| lines.join("\n") + "\n";
    let verify = ["ledger", "verify"];
    let shorter = joined(&[&lines[..19], &lines[20..]].concat());
    auditor.refused(&verify, shorter, "line 20: the signed last line covers 20 rows");
    auditor.refused(&verify, joined(&lines[..20]), "the signed last line is missing after row 20");
    let mut swapped = lines.clone();
    swapped.swap(4, 5);
    auditor.refused(&verify, joined(&swapped), "line 5, row 6: expected row 5 but found row 6");
    let forged = text.replacen("\"host\":2", "\"host\":1", 1);
    auditor.refused(&verify, forged, "the chain hash does not match");
    let other = "743ykupumuvphleiehavf6xwz3czpt4dexkvmbsxltgeky55mfkq";
    auditor.refused(&verify, text.replace(key, other), "line 21: invalid signature for the key");
    auditor.refused(&["ledger", "verify", "--key", other], &text, "not by 743ykupumuvphlei");
    auditor.refused(
        &verify,
        "x".repeat(1 << 20),
        "line 1: too long for a ledger row (more than 1024 bytes)",
    );
    auditor.refused(&verify, b"\xff\n", "line 1: invalid UTF-8 at byte 0");
    auditor.refused(
        &verify,
        text.clone() + lines[0],
        "line 22: unexpected data after the signature line",
    );
    let missing = Path::new("no/such/file").to_string_lossy();
    assert_eq!(auditor.run(&["ledger", "verify", &missing]).status.code(), Some(2));
}

#[test]
fn only_members_can_get_the_ledger_and_receipts() {
    let grid = Grid::start();
    let outsider = tempfile::tempdir().unwrap();
    fs::copy(grid.path("profile/coordinator"), outsider.path().join("coordinator")).unwrap();
    for args in [&["ledger", "export", "x.jsonl"][..], &["receipt", "1"]] {
        let output = run(outsider.path(), args);
        assert_fails(&output, 1, "join with an invite");
    }
    // The operator needs no invite, and an empty ledger is valid.
    let (data, file) = (grid.path("coordinator"), grid.path("empty.jsonl"));
    let (data, file) = (data.to_string_lossy(), file.to_string_lossy());
    grid.ok(&["ledger", "export", &file, "--data", &data]);
    let printed = grid.ok(&["ledger", "verify", &file]);
    assert!(printed.contains("0 rows"), "{printed}");
}
