//! Converts evidence of equivocation: two contradictory statements signed by the same host. In the
//! schema, `said` is the stated result, `at` is the statement's index in its batch, and `beside`
//! holds the sibling hashes on its Merkle path.

use bytes::Bytes;
use manyhands_core::trust::statement::{
    Class, Equivocation, Path, Proof, SignedStatement, Statement,
};

use crate::convert::error::{Fault, WireError};
use crate::convert::field::{digest, digest_bytes, key, narrow, nested, required, signature};
use crate::v1;
use crate::v1::signed_statement::Said;

/// Encodes a host's equivocation. `None` becomes an empty reply.
#[must_use]
pub fn evidence(equivocation: Option<Equivocation>) -> v1::EvidenceReply {
    match equivocation {
        None => v1::EvidenceReply::default(),
        Some(Equivocation { first, second }) => {
            v1::EvidenceReply { first: Some(first.into()), second: Some(second.into()) }
        }
    }
}

/// Decodes the reply that [`evidence`] encodes.
///
/// # Errors
/// If a statement is missing or invalid.
pub fn contradiction(wire: v1::EvidenceReply) -> Result<Option<Equivocation>, WireError> {
    if wire == v1::EvidenceReply::default() {
        return Ok(None);
    }
    let first = nested("first", wire.first)?;
    let second = nested("second", wire.second)?;
    Ok(Some(Equivocation { first, second }))
}

impl From<SignedStatement> for v1::SignedStatement {
    fn from(signed: SignedStatement) -> Self {
        let Statement { manifest, replica, class } = signed.statement;
        let (result, work) = match class {
            Class::Outputs { answer, work } => (Said::Answer(digest_bytes(&answer)), work),
            Class::Error { error, work } => (Said::Error(digest_bytes(&error)), work),
        };
        Self {
            key: Bytes::copy_from_slice(signed.key.as_bytes()),
            manifest: digest_bytes(&manifest),
            replica: Some(replica.into()),
            said: Some(result),
            work,
            signature: Bytes::copy_from_slice(&signed.proof.signature.0),
            at: signed.proof.path.index().into(),
            beside: signed.proof.path.siblings().iter().map(digest_bytes).collect(),
        }
    }
}

impl TryFrom<v1::SignedStatement> for SignedStatement {
    type Error = WireError;

    fn try_from(wire: v1::SignedStatement) -> Result<Self, WireError> {
        let work = wire.work;
        let class = match required("said", wire.said)? {
            Said::Answer(answer) => Class::Outputs { answer: digest("answer", &answer)?, work },
            Said::Error(error) => Class::Error { error: digest("error", &error)?, work },
        };
        let statement = Statement {
            manifest: digest("manifest", &wire.manifest)?,
            replica: nested("replica", wire.replica)?,
            class,
        };
        let siblings = wire.beside.iter().map(|hash| digest("beside", hash));
        let path = Path::from_parts(narrow("at", wire.at)?, siblings.collect::<Result<_, _>>()?);
        let out_of_range = || Fault::Domain("no signed result has this position".to_owned());
        let path = path.ok_or_else(|| WireError::new("at", out_of_range()))?;
        let proof = Proof { signature: signature("signature", &wire.signature)?, path };
        Ok(Self { key: key("key", &wire.key)?, statement, proof })
    }
}
