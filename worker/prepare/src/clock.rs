//! Gives each unit of a job a different clock.
//!
//! The sandbox's clock starts at the same time in every unit, so `srand(time(NULL))` would give all
//! units of a sweep the same random numbers. [`scatter`] wraps the clock and adds an offset of some
//! years, drawn from the unit's random stream, which all replicas share. The wrapper is part of the
//! module, so it also works in older sandboxes.

use wasm_encoder::{BlockType, ConstExpr, Function, GlobalType, ValType};

use crate::features;
use crate::reencode::{Edits, Pass, reencode, unaligned};
use crate::refusal::Refusal;
use crate::shape::{self, Shape, count};

/// A clock is ahead by less than this: 17 years, so that the time fits into 32 bits of seconds.
const AHEAD_NS_MAX: i64 = 17 * 365 * 86_400 * 1_000_000_000;

/// Bytes of a subscription to an event.
const SUBSCRIPTION_BYTES: i32 = 48;
/// Where in it is zero if it is to a clock.
const TAG: u64 = 8;
/// Where its time is.
const TIME: u64 = 24;
/// Where its flags are.
const FLAGS: u64 = 40;
/// Flag of a subscription whose time is a point, not a span.
const ABSOLUTE: i32 = 1;
/// A flag that WASI does not use: the time was set back to the sandbox's clock.
const SET_BACK: i32 = 1 << 15;

/// Returns the module with a clock of its own, if it looks at clocks.
///
/// # Errors
/// A [`Refusal`] if this is no module.
pub fn scatter(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let shape = shape::read(wasm)?;
    let Some(mut pass) = ClockOffset::of(&shape) else { return Ok(None) };
    let edits = pass.edits();
    reencode(wasm, &shape, &mut pass, edits).map(Some)
}

/// The pass that redirects calls of the clock to wrappers.
struct ClockOffset {
    clock: Import,
    poll: Option<Import>,
    /// The sandbox's source of randomness, which is imported for this if it was not.
    random: u32,
    imports_random: bool,
    /// Functions that the module imports.
    imported: u32,
    /// All its functions, with the import that was added.
    functions: u32,
    types: u32,
    globals: u32,
}

/// A function of WASI.
#[derive(Clone, Copy)]
struct Import {
    index: u32,
    ty: u32,
}

impl ClockOffset {
    fn of(shape: &Shape<'_>) -> Option<Self> {
        let (clock, poll) = (import(shape, "clock_time_get")?, import(shape, "poll_oneoff"));
        let random = import(shape, "random_get").map(|it| it.index);
        let imported = shape.functions_imported();
        Some(Self {
            clock,
            poll,
            random: random.unwrap_or(imported),
            imports_random: random.is_some(),
            imported,
            functions: count(shape.functions.len()) + u32::from(random.is_none()),
            types: count(shape.types.len()),
            globals: count(shape.globals.len()),
        })
    }

    /// The clock in front of the sandbox's.
    fn own_clock(&self) -> u32 {
        self.functions
    }

    /// Waits for that clock.
    fn own_poll(&self) -> u32 {
        self.functions + 1
    }

    /// Sets times of subscriptions back to the sandbox's clock, or ahead again.
    fn turn(&self) -> u32 {
        self.functions + 2
    }

    /// How far this unit's clock is ahead; zero before the first look.
    fn ahead(&self) -> u32 {
        self.globals
    }

    /// `(clock, precision, time) -> errno`.
    fn clock_body(&self) -> Function {
        let (clock, precision, time, errno) = (0, 1, 2, 3);
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        code.global_get(self.ahead()).i64_eqz().if_(BlockType::Empty);
        code.local_get(time).i32_const(8).call(self.random);
        code.local_tee(errno).if_(BlockType::Empty).local_get(errno).return_().end();
        code.local_get(time).i64_load(unaligned(0)).i64_const(AHEAD_NS_MAX).i64_rem_u();
        code.i64_const(1).i64_or().global_set(self.ahead()).end();
        code.local_get(clock).local_get(precision).local_get(time).call(self.clock.index);
        code.local_tee(errno).if_(BlockType::Empty).local_get(errno).return_().end();
        code.local_get(time)
            .local_get(time)
            .i64_load(unaligned(0))
            .global_get(self.ahead())
            .i64_add();
        code.i64_store(unaligned(0)).i32_const(0).end();
        body
    }

    /// `(subscriptions, events, count, events_count) -> errno`.
    fn poll_body(&self, poll: Import) -> Function {
        let (subscriptions, events, count, events_count) = (0, 1, 2, 3);
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.local_get(subscriptions).local_get(count).call(self.turn());
        code.local_get(subscriptions).local_get(events).local_get(count).local_get(events_count);
        code.call(poll.index);
        code.local_get(subscriptions).local_get(count).call(self.turn()).end();
        body
    }

    /// `(subscription, count)`: called before and after the sandbox sees them.
    fn turn_body(&self) -> Function {
        let (at_one, left, flags) = (0, 1, 2);
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        let move_time = |code: &mut wasm_encoder::InstructionSink<'_>, is_back: bool| {
            code.local_get(at_one).local_get(flags).i32_const(SET_BACK).i32_xor();
            code.i32_store16(unaligned(FLAGS))
                .local_get(at_one)
                .local_get(at_one)
                .i64_load(unaligned(TIME));
            code.global_get(self.ahead());
            if is_back {
                code.i64_sub()
            } else {
                code.i64_add()
            };
            code.i64_store(unaligned(TIME));
        };
        code.global_get(self.ahead()).i64_eqz().if_(BlockType::Empty).return_().end();
        code.block(BlockType::Empty).loop_(BlockType::Empty);
        code.local_get(left).i32_eqz().br_if(1);
        code.local_get(at_one).i32_load8_u(unaligned(TAG)).i32_eqz().if_(BlockType::Empty);
        code.local_get(at_one).i32_load16_u(unaligned(FLAGS)).local_tee(flags);
        code.i32_const(SET_BACK).i32_and().if_(BlockType::Empty);
        move_time(&mut code, false);
        code.else_().local_get(flags).i32_const(ABSOLUTE).i32_and();
        // A time before all clocks is over on each of them.
        code.local_get(at_one).i64_load(unaligned(TIME)).global_get(self.ahead()).i64_ge_u();
        code.i32_and().if_(BlockType::Empty);
        move_time(&mut code, true);
        code.end().end().end();
        code.local_get(at_one).i32_const(SUBSCRIPTION_BYTES).i32_add().local_set(at_one);
        code.local_get(left).i32_const(1).i32_sub().local_set(left).br(0).end().end().end();
        body
    }

    fn edits(&self) -> Edits {
        let mut appended = vec![(self.clock.ty, self.clock_body())];
        if let Some(poll) = self.poll {
            appended.extend([(poll.ty, self.poll_body(poll)), (self.types + 1, self.turn_body())]);
        }
        let offset = GlobalType { val_type: ValType::I64, mutable: true, shared: false };
        Edits {
            types: &[(&[ValType::I32; 2], &[ValType::I32]), (&[ValType::I32; 2], &[])],
            import: (!self.imports_random).then_some(("random_get", self.types)),
            appended,
            global: Some((offset, ConstExpr::i64_const(0))),
            ..Edits::default()
        }
    }
}

impl Pass for ClockOffset {
    fn function_index(&self, index: u32) -> u32 {
        match self.poll {
            _ if index == self.clock.index => self.own_clock(),
            Some(poll) if index == poll.index => self.own_poll(),
            _ if index < self.imported => index,
            _ => index + u32::from(!self.imports_random),
        }
    }
}

fn import(shape: &Shape<'_>, name: &str) -> Option<Import> {
    shape.imported(name).map(|(index, ty)| Import { index, ty })
}
