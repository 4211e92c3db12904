//! Makes the clock advance with the work count, for programs that have a time budget.
//!
//! The time is a reading of the sandbox's clock plus the work so far. That clock advances on each
//! read, so it is read only at first and after each wait.

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::{BlockType, ConstExpr, Function, GlobalType, InstructionSink, ValType};

use super::timeouts;
use crate::wasm::reencode::{Edits, Pass, reencode, unaligned};

/// About the speed of a current core in the sandbox. Results depend on it, so it must not change.
const WORK_PER_NS: i64 = 4;

/// The number of valid clock IDs.
const CLOCKS: i32 = 4;

/// Wraps the clock of a module whose last global counts its work.
///
/// # Errors
/// A [`Refusal`] if `counted` is malformed.
pub fn advance_with_work(counted: &[u8]) -> Result<Vec<u8>, Refusal> {
    let info = ModuleInfo::read(counted)?;
    let Some((clock, clock_type)) = info.wasi_import("clock_time_get") else {
        return Ok(counted.to_vec());
    };
    let poll = info.wasi_import("poll_oneoff");
    let mut pass = WorkClock {
        clock,
        poll: poll.map(|(index, _)| index),
        first_added: to_u32(info.functions.len()),
        reading: to_u32(info.globals.len()),
    };
    let mut appended = vec![(clock_type, pass.clock_body())];
    if let Some((poll, poll_type)) = poll {
        appended.push((poll_type, pass.poll_body(poll)));
        let shift = timeouts::shift_body(timeouts::WORK_MARK, |code| pass.work_ns(code));
        appended.push((to_u32(info.types.len()), shift));
    }
    let reading = GlobalType { val_type: ValType::I64, mutable: true, shared: false };
    let edits = Edits {
        types: &[(&[ValType::I32; 2], &[])],
        appended,
        global: Some((reading, ConstExpr::i64_const(0))),
        ..Edits::default()
    };
    reencode(counted, &info, &mut pass, edits)
}

struct WorkClock {
    clock: u32,
    poll: Option<u32>,
    /// The wrapper of the clock. That of `poll_oneoff` follows, and then its helper.
    first_added: u32,
    /// The global with the sandbox's time, or 0 if that must be read. The work counter precedes it.
    reading: u32,
}

impl WorkClock {
    fn work_ns(&self, code: &mut InstructionSink<'_>) {
        code.global_get(self.reading - 1).i64_const(WORK_PER_NS).i64_div_u();
    }

    /// `(clock, precision, time) -> errno`.
    fn clock_body(&self) -> Function {
        let (clock, precision, time, errno) = (0, 1, 2, 3);
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        code.global_get(self.reading).i64_eqz();
        code.local_get(clock).i32_const(CLOCKS).i32_ge_u().i32_or().if_(BlockType::Empty);
        code.local_get(clock).local_get(precision).local_get(time).call(self.clock);
        code.local_tee(errno).if_(BlockType::Empty).local_get(errno).return_().end();
        code.local_get(time).i64_load(unaligned(0)).global_set(self.reading).end();
        code.local_get(time).global_get(self.reading);
        self.work_ns(&mut code);
        code.i64_add().i64_store(unaligned(0)).i32_const(0).end();
        body
    }

    fn poll_body(&self, poll: u32) -> Function {
        let mut body = Function::new([]);
        let mut code = body.instructions();
        timeouts::call_poll(poll, self.first_added + 2, &mut code);
        code.i64_const(0).global_set(self.reading).end();
        body
    }
}

impl Pass for WorkClock {
    fn function_index(&self, index: u32) -> u32 {
        match index {
            _ if index == self.clock => self.first_added,
            _ if Some(index) == self.poll => self.first_added + 1,
            _ => index,
        }
    }
}
