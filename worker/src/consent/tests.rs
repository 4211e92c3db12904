//! Tests writing, reading and evaluating consent records.

use super::*;
use crate::internal::ConsentFolderError;

fn record(second: u64, event: Event, project: &str, version: u32) -> Record {
    // Consent is given at a prompt, and withdrawn by the `leave` command.
    let method = if event == Event::Given { ConsentMethod::PROMPT } else { ConsentMethod::Leave };
    let text = "9f2c".to_owned();
    let user = "ada \"l\"".to_owned();
    let at = Timestamp(1_800_000_000_000 + second * 1_000);
    Record { at, event, project: project.to_owned(), version, text, how: method, user }
}

#[test]
fn record_round_trips_as_one_json_line() {
    let record = Record { how: ConsentMethod::Flag, ..record(0, Event::Given, "primes", 1) };
    let line = serde_json::to_string(&record).unwrap();
    let expected = concat!(
        r#"{"at":"2027-01-15T08:00:00Z","event":"given","project":"primes","version":1,"#,
        r#""text":"9f2c","how":"--yes","user":"ada \"l\""}"#
    );
    assert_eq!(line, expected);
    assert_eq!(parse(&line).unwrap(), [record]);
}

#[test]
fn state_follows_the_latest_record_for_project_and_version() {
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path().join("worker");
    let mut consents = Consents::read(&root).unwrap();
    assert_eq!(consents.state("primes", 1), ConsentState::Unknown);
    assert!(!root.exists(), "reading must not create the folder");

    consents.append(record(1, Event::Given, "primes", 1)).unwrap();
    assert_eq!(consents.state("primes", 1), ConsentState::Given);
    assert_eq!(consents.state("primes", 2), ConsentState::Unknown, "another text");
    assert_eq!(consents.state("stars", 1), ConsentState::Unknown, "another project");

    let withdrawal = record(2, Event::Withdrawn, "primes", 1);
    assert_eq!(consents.withdraw(|_| true, |_| withdrawal.clone()).unwrap(), ["primes"]);
    assert_eq!(consents.state("primes", 1), ConsentState::Withdrawn(withdrawal.at));
    let repeated = consents.withdraw(|_| true, |_| withdrawal.clone()).unwrap();
    assert!(repeated.is_empty(), "a second withdrawal has no effect");

    consents.append(record(3, Event::Given, "primes", 2)).unwrap();
    assert_eq!(consents.state("primes", 2), ConsentState::Given);
    assert_eq!(consents.state("primes", 1), ConsentState::Unknown);
    assert_eq!(Consents::read(&root).unwrap().records(), consents.records());
}

#[test]
fn withdrawal_fails_while_a_worker_runs() {
    let dir = tempfile::tempdir().unwrap();
    let mut consents = Consents::read(dir.path()).unwrap();
    consents.append(record(1, Event::Given, "primes", 1)).unwrap();
    let worker = DataFolder::open(dir.path()).unwrap();
    let result = consents.withdraw(|_| true, |record| record.clone());
    assert!(matches!(result, Err(ConsentFolderError(DataFolderError::Busy(_)))));
    drop(worker);
    assert_eq!(Consents::read(dir.path()).unwrap().state("primes", 1), ConsentState::Given);
}

#[test]
fn invalid_line_is_reported_and_missing_newline_is_added() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(FILE);
    let line = serde_json::to_string(&record(1, Event::Given, "primes", 1)).unwrap();
    let read_error = |text: &str| {
        fs::write(&path, text).unwrap();
        Consents::read(dir.path()).unwrap_err().to_string()
    };
    for bad in
        ["", "yes", "{}", &line[..40], &line.replace("15T", "35T"), &line.replace("at", "as")]
    {
        let message = read_error(&format!("{line}\n{bad}\n"));
        assert!(message.contains("consent.jsonl:2: invalid consent record"), "{bad}: {message}");
    }

    fs::write(&path, &line).unwrap();
    let mut consents = Consents::read(dir.path()).unwrap();
    consents.append(record(2, Event::Given, "stars", 1)).unwrap();
    assert_eq!(Consents::read(dir.path()).unwrap().records().len(), 2);
}
