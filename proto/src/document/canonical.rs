//! Canonical JSON: a unique encoding for each value, so that it can be hashed and signed.
//!
//! This is the JSON Canonicalization Scheme (RFC 8785): no white space, members sorted by their
//! UTF-16 names, and the shortest escapes. Only objects, arrays, strings and integers up to ±(2^53
//! − 1) are supported; booleans, null and other numbers are rejected. Reading also rejects
//! non-canonical encodings, so every changed byte is detected.

use serde_json::{Map, Number, Value};

/// The largest integer that all JSON parsers read exactly, because it fits into a double.
pub const INTEGER_MAX: u64 = (1 << 53) - 1;

/// An error from reading or writing canonical JSON.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CanonicalError {
    /// The input is too long.
    #[error("the document is larger than {max} bytes")]
    TooLong {
        /// The maximum length in bytes.
        max: usize,
    },
    /// The input is not valid UTF-8.
    #[error("invalid UTF-8 at byte {at}")]
    NotUtf8 {
        /// The offset of the first invalid byte.
        at: usize,
    },
    /// The input is not JSON. Contains the parser's message, with the position.
    #[error("not valid JSON: {0}")]
    Json(String),
    /// The input is JSON, but not canonical.
    #[error("the file was edited or reformatted (at byte {at}); use the original")]
    Form {
        /// The offset of the first byte that differs from the canonical encoding.
        at: usize,
    },
    /// The value is a boolean, null, or an unsupported number.
    #[error("unsupported value {0}: only strings and integers up to 2^53 - 1 are allowed")]
    Value(String),
}

/// Encodes a value.
///
/// # Errors
/// [`CanonicalError::Value`] if it contains an unsupported value.
pub fn write(value: &Value) -> Result<Vec<u8>, CanonicalError> {
    let mut out = String::new();
    write_value(value, &mut out)?;
    Ok(out.into_bytes())
}

/// Parses canonical JSON of at most `bytes_max` bytes. One trailing line feed is allowed.
///
/// # Errors
/// If the bytes are not exactly what [`write()`] produces for their value.
pub fn read(bytes: &[u8], bytes_max: usize) -> Result<Value, CanonicalError> {
    if bytes.len() > bytes_max {
        return Err(CanonicalError::TooLong { max: bytes_max });
    }
    let bytes = bytes.strip_suffix(b"\n").unwrap_or(bytes);
    let text = std::str::from_utf8(bytes);
    let text = text.map_err(|error| CanonicalError::NotUtf8 { at: error.valid_up_to() })?;
    let value: Value =
        serde_json::from_str(text).map_err(|error| CanonicalError::Json(error.to_string()))?;
    let canonical = write(&value)?;
    if canonical == bytes {
        return Ok(value);
    }
    let common_prefix = canonical.iter().zip(bytes).take_while(|(a, b)| a == b).count();
    Err(CanonicalError::Form { at: common_prefix })
}

fn write_value(value: &Value, out: &mut String) -> Result<(), CanonicalError> {
    match value {
        Value::String(text) => out.push_str(&quoted(text)),
        Value::Number(number) => out.push_str(&integer(number)?),
        Value::Array(items) => {
            out.push('[');
            for (index, item) in items.iter().enumerate() {
                write_separator(index, out);
                write_value(item, out)?;
            }
            out.push(']');
        }
        Value::Object(members) => write_object(members, out)?,
        Value::Null => return Err(CanonicalError::Value("null".to_owned())),
        Value::Bool(flag) => return Err(CanonicalError::Value(flag.to_string())),
    }
    Ok(())
}

fn write_object(members: &Map<String, Value>, out: &mut String) -> Result<(), CanonicalError> {
    let mut sorted: Vec<(&String, &Value)> = members.iter().collect();
    sorted.sort_by(|(a, _), (b, _)| a.encode_utf16().cmp(b.encode_utf16()));
    out.push('{');
    for (index, (name, value)) in sorted.into_iter().enumerate() {
        write_separator(index, out);
        out.push_str(&quoted(name));
        out.push(':');
        write_value(value, out)?;
    }
    out.push('}');
    Ok(())
}

fn write_separator(index: usize, out: &mut String) {
    if index > 0 {
        out.push(',');
    }
}

/// `serde_json` escapes exactly as RFC 8785 requires: quotes, backslashes, and control characters
/// by their short escapes or as lower-case `\u00xx`.
fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

fn integer(number: &Number) -> Result<String, CanonicalError> {
    let magnitude = number.as_u64().or_else(|| number.as_i64().map(i64::unsigned_abs));
    match magnitude {
        Some(magnitude) if magnitude <= INTEGER_MAX => Ok(number.to_string()),
        Some(_) | None => Err(CanonicalError::Value(number.to_string())),
    }
}
