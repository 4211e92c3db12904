//! The canonical encoding of a manifest, whose digest identifies the job.
//!
//! `prost` writes fields in numerical order and omits defaults, and the schema has no maps, so the
//! encoding is deterministic. Decoding rejects unknown fields and any other encoding, which would
//! give the same job a second digest.

mod app;
mod axis;
mod dependency;
mod plan;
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
const LIST_LIMITS: [ListLimit<'_>; 11] = [
    ("args", &[4], ARGS_MAX),
    ("inputs", &[5], INPUTS_MAX),
    ("outputs", &[7], OUTPUTS_MAX),
    ("axes", &[8], AXES_MAX),
    ("env", &[11], ENV_MAX),
    ("dependencies", &[13], DEPENDENCIES_MAX),
    ("plan.axes", &[15, 1], AXES_MAX),
    ("plan.inputs", &[15, 3], DEPENDENCIES_MAX),
    ("plan.inputs.group_by", &[15, 3, 3], DEPENDENCIES_MAX * COLUMNS_MAX),
    ("plan.inputs.at", &[15, 3, 4], DEPENDENCIES_MAX * COLUMNS_MAX),
    ("plan.fan_out.columns", &[15, 4, 5], COLUMNS_MAX),
];

/// The paths of the lists of a manifest's axes.
const AXIS_LISTS: [(&str, &[u32]); 2] = [("axes", &[8]), ("plan.axes", &[15, 1])];

/// The paths of the lists of matches with another job's axes.
const MATCH_LISTS: [&[u32]; 4] =
    [&[13, 4, 3, 1], &[13, 3, 2], &[15, 3, 1, 4, 3, 1], &[15, 3, 1, 3, 2]];

/// Checks the lengths of all lists in an encoded manifest.
fn check_lists(bytes: &[u8]) -> Result<(), WireError> {
    list_limits::check(bytes, &LIST_LIMITS)?;
    let check = |field, path: &[u32], below: &[u32], max| {
        list_limits::check(bytes, &[(field, &[path, below].concat(), max)])
    };
    for (field, path) in AXIS_LISTS {
        check_axes(bytes, path, AXES_MAX).map_err(|error| error.within(field))?;
    }
    for path in MATCH_LISTS {
        check("dependencies.axes", path, &[], DEPENDENCIES_MAX * AXES_MAX)?;
        check("dependencies.axes.conditions", path, &[4, 2], DEPENDENCIES_MAX * COLUMNS_MAX)?;
        for axis in [&[3][..], &[4, 1]] {
            let checked = check_axes(bytes, &[path, axis].concat(), DEPENDENCIES_MAX);
            checked.map_err(|error| error.within("dependencies.axes"))?;
        }
    }
    Ok(())
}

/// Checks the lists within the axes at `path`, of which there may be `tables_max` tables.
fn check_axes(bytes: &[u8], path: &[u32], tables_max: usize) -> Result<(), WireError> {
    let lists: [ListLimit<'_>; 5] = [
        ("list.values", &[2, 1], AXES_MAX * AXIS_VALUES_MAX),
        ("files.files", &[4, 1], AXES_MAX * AXIS_VALUES_MAX),
        ("table.columns", &[5, 1], tables_max * COLUMNS_MAX),
        ("table.files", &[5, 3], tables_max * COLUMNS_MAX),
        ("table.files.files", &[5, 3, 2], AXES_MAX * AXIS_VALUES_MAX),
    ];
    lists.into_iter().try_for_each(|(field, below, max)| {
        list_limits::check(bytes, &[(field, &[path, below].concat(), max)])
    })
}

/// Encodes a manifest, and returns the bytes and their digest.
///
/// # Errors
/// If the encoding would exceed [`MANIFEST_BYTES_MAX`].
pub fn encode_manifest(manifest: &Manifest) -> Result<(Bytes, Digest), WireError> {
    let wire = v1::Manifest::from(manifest);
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
    check_lists(bytes).map_err(|error| error.within("manifest"))?;
    let wire =
        v1::Manifest::decode(bytes).map_err(|error| WireError::undecodable("manifest", error))?;
    let is_sorted = wire.env.is_sorted_by(|a, b| a.name < b.name);
    if wire.encode_to_vec() != bytes || !is_sorted || wire.stop == Some(v1::Stop::default()) {
        return Err(WireError::new("manifest", Fault::NotCanonical));
    }
    wire.try_into()
}

impl From<&Manifest> for v1::Manifest {
    fn from(manifest: &Manifest) -> Self {
        Self {
            seed: manifest.seed(),
            dependencies: manifest.dependencies().list().iter().cloned().map(Into::into).collect(),
            stop: (!manifest.stop().is_empty()).then(|| manifest.stop().clone().into()),
            role: plan::encode_role(manifest.role()),
            ..manifest.draft().clone().into()
        }
    }
}

impl TryFrom<v1::Manifest> for Manifest {
    type Error = WireError;

    fn try_from(mut wire: v1::Manifest) -> Result<Self, WireError> {
        let within = |error: WireError| error.within("manifest");
        let (seed, stop) = (wire.seed, wire.stop.take().map(Into::into).unwrap_or_default());
        let dependencies = std::mem::take(&mut wire.dependencies);
        let dependencies = list("dependencies", DEPENDENCIES_MAX, dependencies).map_err(within)?;
        let role = plan::decode_role(wire.role.take()).map_err(within)?;
        let manifest = Self::new(Draft::try_from(wire).map_err(within)?).and_then(|manifest| {
            manifest
                .with_seed(seed)?
                .with_dependencies(dependencies)?
                .with_stop(stop)?
                .with_role(role)
        });
        manifest.map_err(|error| WireError::domain("manifest", &error))
    }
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
            env: dependency::variables(draft.env),
            seed: None,
            dependencies: Vec::new(),
            stop: None,
            role: None,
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
