//! The operands of an assembly statement.

#[derive(Clone, Copy)]
pub(super) struct Operand<'a> {
    /// The symbolic name with its brackets, or nothing.
    name: &'a str,
    pub(super) constraint: &'a str,
    /// In parentheses.
    pub(super) expression: &'a str,
}

impl<'a> Operand<'a> {
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let (name, rest) = text.split_once('"')?;
        let (constraint, expression) = rest.split_once('"')?;
        Some(Self { name: name.trim(), constraint, expression: expression.trim() })
    }
}

/// The index of the operand that an instruction calls `1` or `[name]`.
pub(super) fn position(operands: &[Operand<'_>], name: &str) -> Option<usize> {
    let named = || operands.iter().position(|it| it.name == name && !name.is_empty());
    name.parse().ok().or_else(named)
}
