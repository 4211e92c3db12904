//! Reads the data that `toolchain/libc` exports for the post-link passes.

use std::collections::BTreeMap;

use manyhands_wasm::info::{ModuleInfo, const_i32};
use wasmparser::{BinaryReaderError, DataKind, ExternalKind};

/// Returns the initial memory from the address in the exported global `name` to the end of its data
/// segment. The slice is empty if there is no such export or segment.
pub(super) fn exported_data<'a>(
    info: &ModuleInfo<'a>,
    name: &str,
) -> Result<&'a [u8], BinaryReaderError> {
    let global = info.export(name, ExternalKind::Global);
    let address = global.map_or(Ok(None), |index| info.global_value(index))?;
    for segment in info.data() {
        let segment = segment?;
        if let DataKind::Active { offset_expr, .. } = &segment.kind
            && let Some((address, start)) = address.zip(const_i32(offset_expr)?)
            && let Some(data @ [_, ..]) =
                segment.data.get(address.wrapping_sub(start).cast_unsigned() as usize..)
        {
            return Ok(data);
        }
    }
    Ok(&[])
}

/// Looks up the four function pointers at the start of `data` in the function table.
pub(super) fn resolve(table: &BTreeMap<i32, u32>, data: &[u8]) -> [Option<u32>; 4] {
    // No pointer is null, so a zero is the upper half of a 64-bit one.
    let words = data.as_chunks().0.iter().map(|word| i32::from_le_bytes(*word));
    let mut pointers = words.filter(|word| *word != 0);
    std::array::from_fn(|_| table.get(&pointers.next()?).copied())
}
