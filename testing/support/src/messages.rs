//! Wire messages of a host that computes nothing.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::profile;
use manyhands_proto::v1::{self, report};

use crate::job::digest_bytes;

pub fn capabilities() -> v1::Capabilities {
    v1::Capabilities {
        supports_confidential: true,
        native: None,
        slots: 2,
        memory_bytes: 1 << 30,
        profiles: vec![1, profile::DEPENDENT],
        engine: "test 1".to_owned(),
        isa: "x86_64".to_owned(),
        os: "linux".to_owned(),
        applies_raised_limits: false,
    }
}

/// A request to enrol with [`capabilities`]. The token is empty for open enrolment.
pub fn enrolment(nickname: &str, token: &str) -> v1::EnrolRequest {
    let (nickname, token) = (nickname.to_owned(), token.to_owned());
    v1::EnrolRequest { token, nickname, capabilities: Some(capabilities()), ..Default::default() }
}

/// An output that is uploaded as a blob.
pub fn blob_output(name: &str, bytes: &[u8]) -> v1::Artefact {
    let (digest, size_bytes) = (digest_bytes(Digest::of(bytes)), bytes.len() as u64);
    v1::Artefact { name: name.to_owned(), digest, size_bytes, ..Default::default() }
}

/// An output that is sent inside its report.
pub fn inline_output(name: &str, bytes: &[u8]) -> v1::Artefact {
    v1::Artefact { inline: Some(Bytes::copy_from_slice(bytes)), ..blob_output(name, bytes) }
}

/// A report of success with one small output.
pub fn success(replica: v1::ReplicaId, output: &[u8]) -> v1::Report {
    with_outputs(replica, vec![inline_output("stdout", output)])
}

pub fn with_outputs(replica: v1::ReplicaId, outputs: Vec<v1::Artefact>) -> v1::Report {
    let usage = v1::Usage {
        cpu_ms: 5,
        wall_ms: 6,
        memory_peak_bytes: 7,
        steps: 0,
        work: 5_000_000,
        ..Default::default()
    };
    let outcome = Some(report::Outcome::Success(v1::Success { outputs }));
    v1::Report { replica: Some(replica), usage: Some(usage), outcome, ..Default::default() }
}
