//! `manyhands evidence`: export or verify the proof that a host signed contradictory results.

mod record;

use std::fs;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_core::trust::statement::{Equivocation, SignedStatement, equivocation};
use manyhands_os::advice;
use manyhands_proto::{convert, statement, v1};

use self::record::Record;
use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::parse::parse_value;

const FILE_BYTES_MAX: u64 = 64 << 10;

/// Export the proof that a host contradicted itself, or verify such a proof
///
/// Hosts sign their results. Two different results for the same unit, signed with the same key,
/// prove that the host is unreliable. Anyone can check this without trusting the coordinator.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands evidence 7 --data /var/lib/manyhands-coordinator \
                        >evidence.json")]
pub(crate) struct Evidence {
    /// The host's number
    #[arg(required_unless_present = "verify", value_parser = parse_value::<u64>)]
    host: Option<u64>,
    #[command(flatten)]
    grid: GridArgs,
    /// Print JSON, which an export always is
    #[arg(long = "json", conflicts_with = "verify")]
    _json: bool,
    /// Verify the proof in this file, without a coordinator
    #[arg(long, value_name = "FILE", conflicts_with_all = ["host", "data"])]
    verify: Option<PathBuf>,
}

impl Evidence {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        match (self.verify, self.host) {
            (Some(file), _) => context.terminal.line(&verify_evidence(&read(&file)?)?),
            (None, Some(host)) => {
                let evidence = fetch_evidence(host, &self.grid.session(context).await?).await?;
                context.terminal.json(&Record::from(&evidence))
            }
            // Unreachable: `clap` requires one of the two.
            (None, None) => Err(Failure::bad_input("pass a host number, or --verify FILE")),
        }
    }
}

async fn fetch_evidence(host: u64, session: &Session) -> Result<Equivocation, Failure> {
    let reply = session.admin().evidence(v1::EvidenceRequest { host }).await?.into_inner();
    let evidence = convert::contradiction(reply).map_err(failure::invalid_response)?;
    evidence.ok_or_else(|| Failure::failed(format!("there is no evidence against host {host}")))
}

fn read(file: &Path) -> Result<Equivocation, Failure> {
    let invalid = |error: String| Failure::bad_input(format!("{}: {error}", file.display()));
    let bytes = fs::metadata(file).map_err(|error| invalid(advice::file(&error)))?.len();
    if bytes > FILE_BYTES_MAX {
        return Err(invalid(format!(
            "too large: {bytes} bytes, but the limit is {FILE_BYTES_MAX}"
        )));
    }
    let text = fs::read_to_string(file).map_err(|error| invalid(advice::file(&error)))?;
    let record: Record = serde_json::from_str(&text)
        .map_err(|error| invalid(format!("not a valid evidence file: {error}")))?;
    record.try_into().map_err(invalid)
}

/// Checks that the statements are authentic and contradictory, and describes what they prove.
fn verify_evidence(evidence: &Equivocation) -> Result<String, Failure> {
    let Equivocation { first, second } = evidence;
    equivocation(first, second)
        .map_err(|error| Failure::failed(format!("invalid evidence: {error}")))?;
    for (name, signed) in [("first", first), ("second", second)] {
        statement::verify(signed)
            .map_err(|error| Failure::failed(format!("the {name} result is forged: {error}")))?;
    }
    let SignedStatement { key, statement, .. } = first;
    let (unit, manifest) = (statement.replica.unit.index, statement.manifest);
    Ok(format!(
        "proved: the holder of key {key} signed two different results for unit {unit} of the job \
         whose description has the checksum {manifest}"
    ))
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::command;
    use manyhands_core::base::digest::Digest;
    use manyhands_core::base::id::JobId;
    use manyhands_core::base::key;
    use manyhands_core::trust::statement as signed;
    use manyhands_core::unit::replica::{self, Output};
    use manyhands_proto::identity::Identity;

    use super::*;

    /// Signs a report with the key from `seed`, and extracts its statement as a coordinator would.
    fn sign(seed: u8, text: &str) -> SignedStatement {
        let host = Identity::from_seed(&[seed; 32]);
        let outputs = vec![Output::inline("stdout", text.as_bytes().to_vec())];
        let usage = replica::Usage::default();
        let outcome = command::Outcome::Success { outputs, usage };
        let report = command::ReplicaReport::unsigned(JobId(3).unit(17).replica(0), outcome);
        let mut report = v1::Report::from(report);
        statement::attach(&mut report, &Digest::of(b"manifest")).unwrap();
        let mut batch = v1::Reports { reports: vec![report; 3], ..Default::default() };
        statement::sign(&host, &mut batch);
        let received = statement::open(&host.public_key(), batch).remove(1).unwrap();
        let class = received.outcome.class().unwrap();
        let command::Signed { manifest, proof } = *received.signed.unwrap();
        let statement = signed::Statement { manifest, replica: received.replica, class };
        SignedStatement { key: key::Key(*host.public_key().as_bytes()), statement, proof }
    }

    fn save(evidence: &Equivocation) -> (tempfile::TempDir, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("evidence.json");
        fs::write(&path, serde_json::to_string(&Record::from(evidence)).unwrap()).unwrap();
        (dir, path)
    }

    #[test]
    fn saved_evidence_verifies_offline() {
        let evidence = Equivocation { first: sign(1, "42"), second: sign(1, "43") };
        let (_dir, path) = save(&evidence);
        assert_eq!(read(&path).unwrap(), evidence);
        let sentence = verify_evidence(&read(&path).unwrap()).unwrap();
        assert!(sentence.contains("unit 17") && sentence.starts_with("proved"), "{sentence}");
    }

    #[test]
    fn invalid_evidence_is_rejected_with_a_reason() {
        let check = |first, second, expected: &str| {
            let failure = verify_evidence(&Equivocation { first, second }).unwrap_err();
            assert!(format!("{failure:?}").contains(expected), "{failure:?}");
        };
        check(sign(1, "42"), sign(1, "42"), "report the same result");
        check(sign(1, "42"), sign(2, "43"), "different keys");
        let forged = SignedStatement { key: sign(1, "").key, ..sign(2, "43") };
        check(sign(1, "42"), forged, "the second result is forged");
    }

    #[test]
    fn malformed_files_are_rejected() {
        let evidence = Equivocation { first: sign(1, "42"), second: sign(1, "43") };
        let (dir, path) = save(&evidence);
        let text = fs::read_to_string(&path).unwrap();
        let check = |text: &str, expected: &str| {
            let path = dir.path().join("bad.json");
            fs::write(&path, text).unwrap();
            let failure = read(&path).unwrap_err();
            assert!(format!("{failure:?}").contains(expected), "{failure:?}");
        };
        check("{}", "missing field");
        check(&text.replacen("3/17.0", "3-17", 1), "first.replica");
        check(&text.replacen("\"at\":1", "\"at\":9", 1), "first.beside");
        check(&"x".repeat(70_000), "the limit is 65536");
    }
}
