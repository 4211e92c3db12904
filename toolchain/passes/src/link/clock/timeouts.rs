//! Converts the absolute timeouts of `poll_oneoff` between a program's clock and the sandbox's.

use wasm_encoder::{BlockType, Function, InstructionSink, ValType};

use crate::wasm::reencode::unaligned;

/// The size of WASI's `subscription` struct, the input of `poll_oneoff`.
const SUBSCRIPTION_BYTES: i32 = 48;
/// The offset of its event type, which is 0 for a clock subscription.
const TAG_FIELD: u64 = 8;
/// The offset of its timeout.
const TIME_FIELD: u64 = 24;
/// The offset of its clock flags.
const FLAGS_FIELD: u64 = 40;
/// The flag that marks the timeout as an absolute time instead of a duration.
const ABSOLUTE: i32 = 1;

/// Flag bits that WASI does not use, to mark a shifted timeout. A module can have both wrappers.
pub(super) const RANDOM_MARK: i32 = 1 << 15;
pub(super) const WORK_MARK: i32 = 1 << 14;

/// Calls the import `poll` with the function's parameters, and the function `shift` around that.
pub(super) fn call_poll(poll: u32, shift: u32, code: &mut InstructionSink<'_>) {
    let (subscriptions, events, count, events_count) = (0, 1, 2, 3);
    code.local_get(subscriptions).local_get(count).call(shift);
    code.local_get(subscriptions).local_get(events).local_get(count).local_get(events_count);
    code.call(poll);
    code.local_get(subscriptions).local_get(count).call(shift);
}

/// `(subscriptions, count)`. Called before `poll_oneoff` to subtract an offset from absolute
/// timeouts, and afterwards to restore them. `offset` emits the code that pushes it.
pub(super) fn shift_body(mark: i32, offset: impl Fn(&mut InstructionSink<'_>)) -> Function {
    let (entry, remaining, flags) = (0, 1, 2);
    let mut body = Function::new([(1, ValType::I32)]);
    let mut code = body.instructions();
    let shift = |code: &mut InstructionSink<'_>, subtract: bool| {
        code.local_get(entry).local_get(flags).i32_const(mark).i32_xor();
        code.i32_store16(unaligned(FLAGS_FIELD));
        code.local_get(entry).local_get(entry).i64_load(unaligned(TIME_FIELD));
        offset(code);
        if subtract {
            code.i64_sub()
        } else {
            code.i64_add()
        };
        code.i64_store(unaligned(TIME_FIELD));
    };
    offset(&mut code);
    code.i64_eqz().if_(BlockType::Empty).return_().end();
    code.block(BlockType::Empty).loop_(BlockType::Empty);
    code.local_get(remaining).i32_eqz().br_if(1);
    code.local_get(entry).i32_load8_u(unaligned(TAG_FIELD)).i32_eqz().if_(BlockType::Empty);
    code.local_get(entry).i32_load16_u(unaligned(FLAGS_FIELD)).local_tee(flags);
    code.i32_const(mark).i32_and().if_(BlockType::Empty);
    shift(&mut code, false);
    code.else_().local_get(flags).i32_const(ABSOLUTE).i32_and();
    // A timeout below the offset would underflow, so it is left unchanged.
    code.local_get(entry).i64_load(unaligned(TIME_FIELD));
    offset(&mut code);
    code.i64_ge_u().i32_and().if_(BlockType::Empty);
    shift(&mut code, true);
    code.end().end().end();
    code.local_get(entry).i32_const(SUBSCRIPTION_BYTES).i32_add().local_set(entry);
    code.local_get(remaining).i32_const(1).i32_sub().local_set(remaining);
    code.br(0).end().end().end();
    body
}
