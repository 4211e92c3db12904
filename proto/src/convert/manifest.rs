//! The canonical encoding of a manifest, whose digest identifies the job.
//!
//! `prost` writes fields in numerical order and omits defaults, and the schema has no maps, so the
//! encoding is deterministic. Decoding rejects unknown fields and any other encoding, which would
//! give the same job a second digest.

mod app;
mod axis;
mod dependency;
mod policy;
mod source;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::{
    ARGS_MAX, AXES_MAX, AXIS_VALUES_MAX, COLUMNS_MAX, DEPENDENCIES_MAX, DESCRIPTION_BYTES_MAX,
    ENV_MAX, INPUTS_MAX, NAME_BYTES_MAX, OUTPUTS_MAX,
};
use manyhands_core::job::manifest::{Draft, Manifest};
use prost::Message as _;

use super::error::{Fault, WireError};
use super::field::{bounded, check_count, digest, digest_bytes, if_set, list, nested, optional};
use super::list_limits::{self, ListLimit};
use crate::identity::Context;
use crate::v1;

/// The context in which a submitter signs a manifest's digest.
pub const MANIFEST_SIGNATURE: Context = Context::new("manyhands manifest v1");

/// Maximum size of an encoded manifest: enough for a million table rows of eight numbers each.
pub const MANIFEST_BYTES_MAX: usize = 64 * 1024 * 1024;

/// List lengths that are checked before a manifest is decoded.
const LIST_LIMITS: [ListLimit; 13] = [
    ("args", &[4], ARGS_MAX),
    ("inputs", &[5], INPUTS_MAX),
    ("outputs", &[7], OUTPUTS_MAX),
    ("axes", &[8], AXES_MAX),
    ("axes.list.values", &[8, 2, 1], AXES_MAX * AXIS_VALUES_MAX),
    ("axes.files.files", &[8, 4, 1], AXES_MAX * AXIS_VALUES_MAX),
    ("axes.table.columns", &[8, 5, 1], AXES_MAX * COLUMNS_MAX),
    ("env", &[11], ENV_MAX),
    ("dependencies", &[13], DEPENDENCIES_MAX),
    ("dependencies.axes", &[13, 4, 3, 1], DEPENDENCIES_MAX * AXES_MAX),
    ("dependencies.axes.list.values", &[13, 4, 3, 1, 3, 2, 1], AXES_MAX * AXIS_VALUES_MAX),
    ("dependencies.axes.files.files", &[13, 4, 3, 1, 3, 4, 1], AXES_MAX * AXIS_VALUES_MAX),
    ("dependencies.axes.table.columns", &[13, 4, 3, 1, 3, 5, 1], DEPENDENCIES_MAX * COLUMNS_MAX),
];

/// Encodes a manifest, and returns the bytes and their digest.
///
/// # Errors
/// If the encoding would exceed [`MANIFEST_BYTES_MAX`].
pub fn encode_manifest(manifest: &Manifest) -> Result<(Bytes, Digest), WireError> {
    let dependencies = manifest.dependencies().list().iter().cloned().map(Into::into).collect();
    let wire =
        v1::Manifest { seed: manifest.seed(), dependencies, ..manifest.draft().clone().into() };
    let actual = wire.encoded_len();
    if actual > MANIFEST_BYTES_MAX {
        return Err(WireError::new("manifest", Fault::TooLong { max: MANIFEST_BYTES_MAX, actual }));
    }
    let bytes = wire.encode_to_vec();
    let digest = Digest::of(&bytes);
    Ok((bytes.into(), digest))
}

/// Decodes and validates a manifest.
///
/// # Errors
/// If the bytes are too long, malformed or not canonical, or the manifest is invalid.
pub fn decode_manifest(bytes: &[u8]) -> Result<Manifest, WireError> {
    bounded("manifest", MANIFEST_BYTES_MAX, bytes)?;
    list_limits::check(bytes, &LIST_LIMITS).map_err(|error| error.within("manifest"))?;
    let mut wire =
        v1::Manifest::decode(bytes).map_err(|error| WireError::undecodable("manifest", error))?;
    if wire.encode_to_vec() != bytes || !wire.env.is_sorted_by(|a, b| a.name < b.name) {
        return Err(WireError::new("manifest", Fault::NotCanonical));
    }
    let seed = wire.seed;
    let dependencies =
        list("dependencies", DEPENDENCIES_MAX, std::mem::take(&mut wire.dependencies));
    let dependencies = dependencies.map_err(|error| error.within("manifest"))?;
    let draft = Draft::try_from(wire).map_err(|error| error.within("manifest"))?;
    let manifest = Manifest::new(draft)
        .and_then(|manifest| manifest.with_seed(seed)?.with_dependencies(dependencies));
    manifest.map_err(|error| WireError::domain("manifest", &error))
}

impl From<Draft> for v1::Manifest {
    fn from(draft: Draft) -> Self {
        Self {
            name: draft.name,
            description: draft.description,
            app: Some(draft.app.into()),
            args: draft.args,
            inputs: draft.inputs.into_iter().map(Into::into).collect(),
            stdin: draft.stdin.map(Into::into),
            outputs: draft.outputs,
            axes: draft.axes.into_iter().map(Into::into).collect(),
            policy: Some(draft.policy.into()),
            secret: draft.secret.as_ref().map_or_else(Bytes::new, digest_bytes),
            env: draft.env.into_iter().map(|(name, value)| v1::Variable { name, value }).collect(),
            seed: None,
            dependencies: Vec::new(),
        }
    }
}

impl TryFrom<v1::Manifest> for Draft {
    type Error = WireError;

    /// Checks only list and string lengths. [`Manifest::new`] validates the rest.
    fn try_from(wire: v1::Manifest) -> Result<Self, WireError> {
        check_count("args", ARGS_MAX, wire.args.len())?;
        check_count("outputs", OUTPUTS_MAX, wire.outputs.len())?;
        Ok(Self {
            name: bounded("name", NAME_BYTES_MAX, wire.name)?,
            description: bounded("description", DESCRIPTION_BYTES_MAX, wire.description)?,
            app: nested("app", wire.app)?,
            args: wire.args,
            env: wire.env.into_iter().map(|var| (var.name, var.value)).collect(),
            inputs: list("inputs", INPUTS_MAX, wire.inputs)?,
            stdin: optional("stdin", wire.stdin)?,
            outputs: wire.outputs,
            axes: list("axes", AXES_MAX, wire.axes)?,
            policy: nested("policy", wire.policy)?,
            secret: if_set(&wire.secret, |bytes| digest("secret", bytes))?,
        })
    }
}
