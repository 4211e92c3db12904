//! The stored encodings of hosts' signatures, and of evidence that a host signed conflicting
//! results.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Signature;
use manyhands_core::store::StoreError;
use manyhands_core::trust::statement::{
    Class, Equivocation, Path, Proof, SignedStatement, Statement,
};
use prost::Message;

use crate::codec::{corrupt, digest, key, narrow};

/// A signature and the Merkle path from the statement to the signed root.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ProofBody {
    #[prost(bytes = "vec", tag = "1")]
    signature: Vec<u8>,
    #[prost(uint32, tag = "2")]
    leaf: u32,
    /// The sibling hashes, 32 bytes each.
    #[prost(bytes = "vec", tag = "3")]
    siblings: Vec<u8>,
}

/// Two conflicting statements by one host.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct EvidenceBody {
    #[prost(message, required, tag = "1")]
    first: StatementBody,
    #[prost(message, required, tag = "2")]
    second: StatementBody,
}

#[derive(Clone, PartialEq, Message)]
struct StatementBody {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    manifest: Vec<u8>,
    #[prost(uint64, tag = "3")]
    job: u64,
    #[prost(uint32, tag = "4")]
    unit: u32,
    #[prost(uint32, tag = "5")]
    number: u32,
    #[prost(bool, tag = "6")]
    is_error: bool,
    /// The digest of the outputs or of the error.
    #[prost(bytes = "vec", tag = "7")]
    digest: Vec<u8>,
    #[prost(uint64, tag = "8")]
    work: u64,
    #[prost(message, required, tag = "9")]
    proof: ProofBody,
}

/// Identifies a result. `StatementBody` inlines these fields, to stay compatible with older rows.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ClassBody {
    #[prost(bool, tag = "1")]
    is_error: bool,
    /// The digest of the outputs or of the error.
    #[prost(bytes = "vec", tag = "2")]
    digest: Vec<u8>,
    #[prost(uint64, tag = "3")]
    work: u64,
}

impl From<&Proof> for ProofBody {
    fn from(proof: &Proof) -> Self {
        let siblings = proof.path.siblings().iter().flat_map(|digest| digest.0).collect();
        Self { signature: proof.signature.0.to_vec(), leaf: proof.path.index().into(), siblings }
    }
}

impl TryFrom<ProofBody> for Proof {
    type Error = StoreError;

    fn try_from(body: ProofBody) -> Result<Self, StoreError> {
        let signature = body.signature.as_slice().try_into();
        let signature = signature.map_err(|error| corrupt("signature", error))?;
        let siblings: Vec<Digest> =
            body.siblings.chunks(32).map(digest).collect::<Result<_, _>>()?;
        let path = Path::from_parts(narrow("position", body.leaf)?, siblings);
        let path = path.ok_or_else(|| corrupt("path", body.leaf))?;
        Ok(Self { signature: Signature(signature), path })
    }
}

impl From<&Equivocation> for EvidenceBody {
    fn from(evidence: &Equivocation) -> Self {
        Self { first: (&evidence.first).into(), second: (&evidence.second).into() }
    }
}

impl From<&SignedStatement> for StatementBody {
    fn from(signed: &SignedStatement) -> Self {
        let Statement { manifest, replica, class } = signed.statement;
        let ClassBody { is_error, digest, work } = class.into();
        Self {
            key: signed.key.0.to_vec(),
            manifest: manifest.0.to_vec(),
            job: replica.unit.job.0,
            unit: replica.unit.index,
            number: replica.number.into(),
            is_error,
            digest,
            work,
            proof: (&signed.proof).into(),
        }
    }
}

impl From<Class> for ClassBody {
    fn from(class: Class) -> Self {
        let (is_error, digest, work) = match class {
            Class::Outputs { answer, work } => (false, answer, work),
            Class::Error { error, work } => (true, error, work),
        };
        Self { is_error, digest: digest.0.to_vec(), work }
    }
}

impl TryFrom<ClassBody> for Class {
    type Error = StoreError;

    fn try_from(body: ClassBody) -> Result<Self, StoreError> {
        let (hash, work) = (digest(&body.digest)?, body.work);
        Ok(match body.is_error {
            true => Self::Error { error: hash, work },
            false => Self::Outputs { answer: hash, work },
        })
    }
}

pub(crate) fn evidence(body: &[u8]) -> Result<Equivocation, StoreError> {
    let body = EvidenceBody::decode(body).map_err(|error| corrupt("evidence", error))?;
    Ok(Equivocation { first: statement(body.first)?, second: statement(body.second)? })
}

fn statement(body: StatementBody) -> Result<SignedStatement, StoreError> {
    let class = ClassBody { is_error: body.is_error, digest: body.digest, work: body.work };
    let class = class.try_into()?;
    let replica = JobId(body.job).unit(body.unit).replica(narrow("replica number", body.number)?);
    Ok(SignedStatement {
        key: key(&body.key)?,
        statement: Statement { manifest: digest(&body.manifest)?, replica, class },
        proof: body.proof.try_into()?,
    })
}
