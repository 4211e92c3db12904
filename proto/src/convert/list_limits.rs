//! Checks list lengths in an encoded message before decoding it. This prevents memory
//! amplification: an empty item has two bytes on the wire, but about a hundred when decoded.

use prost::DecodeError;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

use super::error::WireError;
use super::field::check_count;

/// A repeated field's name, the path of field numbers that leads to it, and its maximum length.
pub(super) type ListLimit<'a> = (&'static str, &'a [u32], usize);

/// Rejects an encoded message in which a list exceeds its limit.
pub(super) fn check(message: &[u8], limits: &[ListLimit<'_>]) -> Result<(), WireError> {
    for (field, path, max) in limits {
        let items = count(message, path).map_err(|error| WireError::undecodable(field, error))?;
        check_count(field, *max, items)?;
    }
    Ok(())
}

/// Counts the occurrences of the field at the end of `path`.
fn count(mut message: &[u8], path: &[u32]) -> Result<usize, DecodeError> {
    let Some((number, subpath)) = path.split_first() else { return Ok(1) };
    let mut items = 0;
    while !message.is_empty() {
        let (tag, wire_type) = decode_key(&mut message)?;
        if tag != *number || wire_type != WireType::LengthDelimited {
            skip_field(wire_type, tag, &mut message, DecodeContext::default())?;
            continue;
        }
        let length = usize::try_from(decode_varint(&mut message)?).unwrap_or(usize::MAX);
        let Some((item, rest)) = message.split_at_checked(length) else {
            // The message is truncated, which the decoder will report.
            return Ok(items);
        };
        items += count(item, subpath)?;
        message = rest;
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;
    use crate::v1::{self, axis};

    fn axes(list: usize, files: usize) -> Vec<u8> {
        let list = axis::Values::List(axis::List { values: vec![String::new(); list] });
        let files = vec![v1::Artefact::default(); files];
        let files = axis::Values::Files(axis::Files { files });
        let axis = |values| v1::Axis { name: String::new(), values: Some(values) };
        let manifest =
            v1::Manifest { axes: vec![axis(list), axis(files)], ..v1::Manifest::default() };
        manifest.encode_to_vec()
    }

    const LIMITS: [ListLimit<'_>; 3] = [
        ("axes", &[8], 2),
        ("axes.list.values", &[8, 2, 1], 5),
        ("axes.files.files", &[8, 4, 1], 5),
    ];

    #[test]
    fn nested_items_are_counted() {
        let counts = LIMITS.map(|(_, path, _)| count(&axes(3, 5), path).unwrap());
        assert_eq!(counts, [2, 3, 5]);
    }

    #[test]
    fn lists_over_the_limit_are_rejected() {
        assert_eq!(check(&axes(5, 5), &LIMITS), Ok(()));
        let error = |bytes: &[u8]| check(bytes, &LIMITS).unwrap_err().to_string();
        let expected = "too many items: 6 (maximum 5)";
        assert_eq!(error(&axes(6, 0)), format!("axes.list.values: {expected}"));
        assert_eq!(error(&axes(0, 6)), format!("axes.files.files: {expected}"));
        // Protobuf merges concatenated messages, so their items count toward the same limit.
        let concatenated = [axes(5, 0), axes(1, 0)].concat();
        assert!(check(&concatenated, &LIMITS).is_err());
    }
}
