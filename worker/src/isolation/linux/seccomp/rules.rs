//! Builders for seccomp rules.

use std::collections::BTreeMap;

use seccompiler::{BackendError, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompRule};

/// What a process is isolated for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::isolation) enum Role {
    /// Running guests in wasmtime.
    Slot,
    /// Running optimised code.
    Sealed,
    /// Compiling optimised code.
    Compiler,
}

/// Rules by system call number. A call without rules matches with any arguments.
pub(super) type Calls = BTreeMap<i64, Vec<SeccompRule>>;

/// Matches if argument `index` (from 0) equals `value` in the low 32 bits, which the kernel reads.
pub(super) fn argument_is(index: u8, value: u64) -> Result<SeccompCondition, BackendError> {
    let length = SeccompCmpArgLen::Dword;
    SeccompCondition::new(index, length, SeccompCmpOp::Eq, value & u64::from(u32::MAX))
}

/// Matches if argument `index` equals any of `values`.
pub(super) fn any_of(index: u8, values: &[i32]) -> Result<Vec<SeccompRule>, BackendError> {
    let conditions = values.iter().map(|value| argument_is(index, value.unsigned_abs().into()));
    conditions.map(|condition| SeccompRule::new(vec![condition?])).collect()
}
