//! The JSON format of an evidence file. Its field names must stay stable.

use std::fmt::Display;
use std::str::FromStr;

use data_encoding::HEXLOWER_PERMISSIVE;
use manyhands_console::listing::hex;
use manyhands_core::base::key::Signature;
use manyhands_core::trust::statement::{
    Class, Equivocation, Path, Proof, SignedStatement, Statement,
};
use serde::{Deserialize, Serialize};

/// Two statements that contradict each other.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    first: StatementRecord,
    second: StatementRecord,
}

/// A host's signed statement about a replica. Digests, keys and signatures are hexadecimal.
#[derive(Debug, Serialize, Deserialize)]
struct StatementRecord {
    key: String,
    manifest: String,
    replica: String,
    /// The digest of the outputs, or of the error if `failed` is set.
    digest: String,
    failed: bool,
    work: u64,
    signature: String,
    /// Position among the statements that were signed together.
    at: u16,
    /// The sibling hashes on the Merkle path from this statement to the signed root.
    beside: Vec<String>,
}

impl From<&Equivocation> for Record {
    fn from(evidence: &Equivocation) -> Self {
        Self { first: (&evidence.first).into(), second: (&evidence.second).into() }
    }
}

impl From<&SignedStatement> for StatementRecord {
    fn from(signed: &SignedStatement) -> Self {
        let Statement { manifest, replica, class } = signed.statement;
        let (failed, digest, work) = match class {
            Class::Outputs { answer, work } => (false, answer, work),
            Class::Error { error, work } => (true, error, work),
        };
        Self {
            key: signed.key.to_string(),
            manifest: manifest.to_string(),
            replica: replica.to_string(),
            digest: digest.to_string(),
            failed,
            work,
            signature: hex(&signed.proof.signature.0),
            at: signed.proof.path.index(),
            beside: signed.proof.path.siblings().iter().map(ToString::to_string).collect(),
        }
    }
}

impl TryFrom<Record> for Equivocation {
    type Error = String;

    fn try_from(record: Record) -> Result<Self, String> {
        let first = statement(&record.first).map_err(|error| format!("first.{error}"))?;
        let second = statement(&record.second).map_err(|error| format!("second.{error}"))?;
        Ok(Self { first, second })
    }
}

fn statement(record: &StatementRecord) -> Result<SignedStatement, String> {
    let (digest, work) = (parse("digest", &record.digest)?, record.work);
    let class = match record.failed {
        true => Class::Error { error: digest, work },
        false => Class::Outputs { answer: digest, work },
    };
    let manifest = parse("manifest", &record.manifest)?;
    let statement = Statement { manifest, replica: parse("replica", &record.replica)?, class };
    let beside = record.beside.iter().map(|hash| parse("beside", hash));
    let path = Path::from_parts(record.at, beside.collect::<Result<_, _>>()?)
        .ok_or("beside: wrong number of hashes, so the signature cannot be checked")?;
    let signature = HEXLOWER_PERMISSIVE.decode(record.signature.as_bytes()).ok();
    let signature = signature.and_then(|bytes| bytes.try_into().ok());
    let signature = Signature(signature.ok_or("`signature` must be 128 hexadecimal digits")?);
    let proof = Proof { signature, path };
    Ok(SignedStatement { key: parse("key", &record.key)?, statement, proof })
}

fn parse<T: FromStr<Err: Display>>(field: &str, text: &str) -> Result<T, String> {
    text.parse().map_err(|error| format!("{field}: {error}"))
}
