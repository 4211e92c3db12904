//! Emits the instruction sequences that metering adds. None of them changes the operand stack.
//!
//! Every sequence starts by reading an added local or the counter global, and ends by setting the
//! counter local or global. Guest code cannot refer to these, so `strip` can recognise them. A
//! loop's *spine* is the code that every iteration runs.

use wasm_encoder::InstructionSink;

use crate::meter::loops::LoopPlan;

/// The number of added locals: the counter, and an `i32` and an `i64` for a loop's entry value.
pub(super) const ADDED_LOCALS: u32 = 3;

/// The indices of the work counters that one function uses.
#[derive(Debug, Clone, Copy)]
pub(super) struct Counters {
    /// The module's counter global.
    pub(super) global: u32,
    /// The function's `i64` counter local. The two entry value locals follow it.
    pub(super) local: u32,
}

impl Counters {
    /// The local that stores the induction variable's value at loop entry.
    pub(super) fn entry_local(self, is_i64: bool) -> u32 {
        self.local + if is_i64 { 2 } else { 1 }
    }

    /// Adds `work` to the counter local.
    pub(super) fn charge(self, sink: &mut InstructionSink<'_>, work: u64) {
        sink.local_get(self.local).i64_const(work.cast_signed()).i64_add().local_set(self.local);
    }

    /// Adds `work` to the counter global.
    pub(super) fn charge_global(self, sink: &mut InstructionSink<'_>, work: u64) {
        sink.global_get(self.global).i64_const(work.cast_signed());
        sink.i64_add().global_set(self.global);
    }

    /// Adds the counter local to the global, and resets the local.
    pub(super) fn flush(self, sink: &mut InstructionSink<'_>) {
        sink.global_get(self.global).local_get(self.local).i64_add();
        sink.i64_const(0).local_set(self.local).global_set(self.global);
    }

    /// Saves the induction variable's value at loop entry.
    pub(super) fn save_entry_value(self, sink: &mut InstructionSink<'_>, plan: &LoopPlan) {
        sink.local_get(self.local).local_get(plan.variable);
        sink.local_set(self.entry_local(plan.is_i64)).local_set(self.local);
    }

    /// At a loop exit, adds the work of all complete iterations, plus `work` for the partial last
    /// iteration.
    ///
    /// After n complete iterations, the induction variable is `entry + n * step`, plus one `step`
    /// if the last iteration has already updated it (`is_stepped`). So `entry - variable (+ step)`
    /// is `n * -step` in 32 or 64 bits. With `-step = odd << zeros`, shifting right by `zeros` and
    /// multiplying by the inverse of `odd` gives n in the remaining bits.
    pub(super) fn settle(
        self,
        sink: &mut InstructionSink<'_>,
        plan: &LoopPlan,
        is_stepped: bool,
        work: u64,
    ) {
        let width = if plan.is_i64 { 64 } else { 32 };
        let mask = u64::MAX >> (64 - width);
        let negated = plan.step.wrapping_neg().cast_unsigned() & mask;
        let zeros = negated.trailing_zeros();
        let (inverse, count_mask) = (inverse(negated >> zeros), mask >> zeros);
        sink.local_get(self.entry_local(plan.is_i64)).local_get(plan.variable);
        if plan.is_i64 {
            sink.i64_sub();
            if is_stepped {
                sink.i64_const(plan.step).i64_add();
            }
            if zeros > 0 {
                sink.i64_const(zeros.into()).i64_shr_u();
            }
            sink.i64_const(inverse.cast_signed()).i64_mul();
        } else {
            sink.i32_sub();
            if is_stepped {
                sink.i32_const(low_bits(plan.step.cast_unsigned())).i32_add();
            }
            if zeros > 0 {
                sink.i32_const(low_bits(zeros.into())).i32_shr_u();
            }
            sink.i32_const(low_bits(inverse)).i32_mul().i64_extend_i32_u();
        }
        if zeros > 0 {
            sink.i64_const(count_mask.cast_signed()).i64_and();
        }
        sink.i64_const(plan.spine_work.cast_signed()).i64_mul();
        if work > 0 {
            sink.i64_const(work.cast_signed()).i64_add();
        }
        sink.local_get(self.local).i64_add().local_set(self.local);
    }
}

#[expect(clippy::cast_possible_truncation, reason = "truncation is intended")]
fn low_bits(value: u64) -> i32 {
    (value as u32).cast_signed()
}

/// The inverse of an odd number modulo 2^64, by Newton's iteration: an odd number is its own
/// inverse modulo 8, and each round doubles the number of correct bits.
fn inverse(odd: u64) -> u64 {
    (0..5)
        .fold(odd, |inverse, _| inverse.wrapping_mul(2_u64.wrapping_sub(odd.wrapping_mul(inverse))))
}

#[cfg(test)]
mod tests {
    use super::inverse;

    #[test]
    fn odd_number_times_its_inverse_is_one() {
        for odd in [1, 3, 5, 7, 0x1234_5679, u64::MAX, u64::MAX - 2, 0x8000_0000_0000_0001] {
            assert_eq!(odd.wrapping_mul(inverse(odd)), 1, "inverse of {odd}");
        }
    }
}
