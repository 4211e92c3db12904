//! Rewords errors of the manifest and the TOML parser with the job file's keys and units.

use manyhands_core::base::quantity::exact_size;
use manyhands_core::base::size::Size;
use manyhands_core::job::manifest::ManifestError;
use manyhands_proto::convert::{Fault, WireError};

/// Manifest fields that have another name in a job file. A message starts with its field.
const KEYS: [(&str, &str); 11] = [
    ("app.module_bytes", "module"),
    ("app.memory_bytes_max", "memory"),
    ("app.profile", "profile"),
    ("inputs:", "input.path:"),
    ("inputs names", "input.path names"),
    ("inputs", "input"),
    ("private inputs", "with `private = true`, input"),
    ("axes", "axis"),
    ("an axis name", "axis.name"),
    ("columns", "axis.table: the header"),
    ("a column's name", "axis.table: a column's name"),
];

/// Phrases of the parser that name Rust types, and the TOML to write instead.
const SHAPES: [(&str, &str); 12] = [
    ("struct Written", "a `[[stage]]` table with keys such as `name` and `args`"),
    ("struct Limits", "a `[limits]` table with keys such as `cpu = \"1 h\"`"),
    ("struct Quorum", "a `[quorum]` table with keys such as `size = 2`"),
    ("struct Stdin", "`stdin = { file = \"in.txt\" }` or `stdin = { axis = \"NAME\" }`"),
    ("struct Input", "an `[[input]]` table with keys such as `file = \"in.txt\"`"),
    ("struct Axis", "an `[[axis]]` table with keys such as `name` and `values`"),
    ("struct Range", "`range = { start = 1, end = 10 }`"),
    ("expected a map", "expected a table such as `env = { NAME = \"value\" }`"),
    (
        "invalid type: map, expected a sequence",
        "expected a list, not a table; `[[axis]]` and `[[input]]` have double brackets, as has `[[stage]]`",
    ),
    ("expected a sequence", "expected a list in square brackets, such as `[\"a\"]`"),
    (
        "data did not match any variant of untagged enum Patterns",
        "files: expected a pattern such as \"data/*.csv\", or a list of patterns",
    ),
    ("wanted string or table", "kind: expected \"command\" or \"step\""),
];

pub(super) fn manifest(error: &ManifestError) -> String {
    let message = if let ManifestError::OutOfBounds { field, value, min, max } = error
        && field.contains("_bytes")
    {
        let [value, min, max] = [*value, *min, *max].map(exact_size);
        format!("{field} is {value}; it must be between {min} and {max}")
    } else {
        error.to_string()
    };
    KEYS.iter()
        .find_map(|(field, key)| message.strip_prefix(field).map(|rest| format!("{key}{rest}")))
        .unwrap_or(message)
}

pub(super) fn toml(message: &str) -> String {
    SHAPES
        .iter()
        .find_map(|(rust, toml)| message.rsplit_once(rust).map(|(start, _)| [start, toml].concat()))
        .unwrap_or_else(|| message.to_owned())
}

pub(super) fn encoding(error: &WireError) -> String {
    let Fault::TooLong { max, actual } = error.fault else { return error.to_string() };
    format!(
        "axis: the values, tables and file names are {} above the limit of {}: split the job",
        Size(actual.saturating_sub(max) as u64),
        Size(max as u64)
    )
}
