//! Recognises the trap messages of browser engines.

use crate::failure::Trap;

/// Returns the trap that wasmtime would report, if `message` identifies exactly one.
///
/// Other messages become host errors. SpiderMonkey reports "index out of bounds" for both memories
/// and tables, and V8 does not distinguish a NaN from an overflow in a float conversion.
pub(super) fn classify(message: &str) -> Option<Trap> {
    Some(match message {
        "unreachable" | "unreachable executed" => Trap::Unreachable,
        "memory access out of bounds" => Trap::MemoryOutOfBounds,
        "divide by zero" | "remainder by zero" | "integer divide by zero" => Trap::DivisionByZero,
        "divide result unrepresentable" | "integer overflow" => Trap::IntegerOverflow,
        "invalid conversion to integer" => Trap::BadConversion,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_messages_are_not_classified() {
        assert_eq!(classify("unreachable"), Some(Trap::Unreachable));
        for message in [
            "index out of bounds",
            "float unrepresentable in integer range",
            "null function or function signature mismatch",
            "Maximum call stack size exceeded",
        ] {
            assert_eq!(classify(message), None, "{message}");
        }
    }
}
