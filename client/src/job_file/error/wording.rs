//! Rewords manifest and TOML errors in terms of the job file's keys and units.

use manyhands_core::base::quantity::exact_size;
use manyhands_core::base::size::Size;
use manyhands_core::job::manifest::ManifestError;
use manyhands_proto::convert::{Fault, WireError};

/// Parser messages that name Rust types, each with a replacement that shows the expected TOML.
const TOML_REPLACEMENTS: [(&str, &str); 13] = [
    ("struct Stop", "`stop = { output = \"hit.txt\" }` or `stop = { failures = 10 }`"),
    ("struct RawJob", "a `[[stage]]` table with keys such as `name` and `args`"),
    ("struct Limits", "a `[limits]` table with keys such as `cpu = \"1 h\"`"),
    ("struct Quorum", "a `[quorum]` table with keys such as `size = 2`"),
    ("struct Stdin", "`stdin = { file = \"in.txt\" }` or `stdin = { axis = \"NAME\" }`"),
    ("struct Input", "an `[[input]]` table with keys such as `file = \"in.txt\"`"),
    ("struct Axis", "an `[[axis]]` table with keys such as `name` and `values`"),
    ("struct Range", "`range = { start = 1, end = 10 }`"),
    ("expected a map", "expected a table such as `env = { NAME = \"value\" }`"),
    (
        "invalid type: map, expected a sequence",
        "expected a list, not a table; write `[[axis]]`, `[[input]]` and `[[stage]]` with double \
         brackets",
    ),
    ("expected a sequence", "expected a list in square brackets, such as `[\"a\"]`"),
    (
        "data did not match any variant of untagged enum Patterns",
        "files: expected a pattern such as \"data/*.csv\", or a list of patterns",
    ),
    ("wanted string or table", "kind: expected \"command\" or \"step\""),
];

/// Formats a manifest error, using the job file's key instead of the manifest's field name.
pub(super) fn manifest(error: &ManifestError) -> String {
    let mut error = error.clone();
    match &mut error {
        ManifestError::OutOfBounds { field, value, min, max } if field.contains("_bytes") => {
            let ([value, min, max], key) = ([*value, *min, *max].map(exact_size), key_for(field));
            return format!("{key} is {value}; it must be between {min} and {max}");
        }
        ManifestError::Profile { profile, need, needed } => {
            return format!("profile is {profile}, but profile {needed} is required for {need}");
        }
        ManifestError::Path { field, .. } if field == "inputs" => "input.path".clone_into(field),
        ManifestError::Twice { field, .. } if *field == "inputs" => *field = "input.path",
        ManifestError::Twice { field, .. } if *field == "axes" => *field = "axis",
        ManifestError::TooLong { field, .. }
        | ManifestError::Empty { field }
        | ManifestError::Control { field }
        | ManifestError::TooMany { field, .. }
        | ManifestError::UnknownAxis { field, .. }
        | ManifestError::NoFiles { field, .. } => *field = key_for(field),
        _ => {}
    }
    error.to_string()
}

/// The job file's key for a manifest field.
fn key_for(field: &str) -> String {
    let key = match field {
        "app.module_bytes" => "module",
        "app.memory_bytes_max" => "memory",
        "private inputs" => "with `private = true`, input",
        "axes" => "axis",
        "an axis name" => "axis.name",
        "columns" => "axis.table: the header",
        "a column's name" => "axis.table: a column's name",
        _ if let Some(index) = field.strip_prefix("inputs") => return format!("input{index}"),
        _ => field,
    };
    key.to_owned()
}

pub(super) fn toml(message: &str) -> String {
    TOML_REPLACEMENTS
        .iter()
        .find_map(|(rust, toml)| message.rsplit_once(rust).map(|(start, _)| [start, toml].concat()))
        .unwrap_or_else(|| message.to_owned())
}

pub(super) fn encoding(error: &WireError) -> String {
    let Fault::TooLong { max, actual } = error.fault else { return error.to_string() };
    format!(
        "axis: the values, tables and file names are {} over their limit of {}; split the job",
        Size(actual.saturating_sub(max) as u64),
        Size(max as u64)
    )
}
