//! The size of a program's stack.

/// The usual limit on Linux. wasm-ld defaults to 64 KiB.
const DEFAULT_BYTES: u64 = 8 << 20;

/// The lowest addresses, which absorb writes through null pointers: see
/// `toolchain/libc/src/endings.c`. The linker counts them as stack.
const NULL_PAGE_BYTES: u64 = 64 << 10;

const ALIGNMENT: u64 = 16;

/// The linker option that sets the stack size. The build's `arguments` may request a larger stack.
///
/// The stack lies below all data, so an overflow traps instead of corrupting data.
pub(crate) fn option(arguments: &[&str]) -> String {
    let words = arguments.iter().flat_map(|argument| argument.split(','));
    let mut sizes = words.filter_map(|word| {
        let size = word.trim_start_matches("-z").strip_prefix("stack-size=")?;
        let (digits, radix) = size.strip_prefix("0x").map_or((size, 10), |digits| (digits, 16));
        u32::from_str_radix(digits, radix).ok()
    });
    let requested = sizes.next_back().map_or(0, u64::from);
    let bytes = requested.max(DEFAULT_BYTES).next_multiple_of(ALIGNMENT) + NULL_PAGE_BYTES;
    format!("-Wl,--stack-first,-z,stack-size={bytes}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn build_can_only_enlarge_the_stack() {
        for (line, bytes) in [
            ("a.c", DEFAULT_BYTES),
            ("-Wl,-z,stack-size=65536", DEFAULT_BYTES),
            ("-Wl,-z,stack-size=20000001", 20_000_016),
            ("-z stack-size=0x4000000", 64 << 20),
            ("-Wl,-zstack-size=9000000,-z,stack-size=16000000", 16_000_000),
        ] {
            let option = option(&line.split(' ').collect::<Vec<_>>());
            assert!(option.ends_with(&format!("={}", bytes + NULL_PAGE_BYTES)), "{line}: {option}");
        }
    }
}
