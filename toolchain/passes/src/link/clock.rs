//! Gives each unit of a job a different clock.
//!
//! The sandbox's clock starts at the same time in every unit, so `srand(time(NULL))` would give all
//! units of a sweep the same random numbers. [`add_random_offset`] wraps the clock and adds an
//! offset of some years, drawn from the unit's random stream, which all replicas share. The wrapper
//! is part of the module, so it also works in older sandboxes.

mod timeouts;
mod work;

use manyhands_wasm::features;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::{BlockType, ConstExpr, Function, GlobalType, ValType};

#[doc(hidden)]
pub use self::add_random_offset as scatter;
#[doc(hidden)]
pub use self::work::advance_with_work;
use crate::wasm::reencode::{Edits, Pass, reencode, unaligned};

/// The exclusive upper bound of the offset: 17 years, so that the time in seconds fits in 32 bits.
const OFFSET_NS_MAX: i64 = 17 * 365 * 86_400 * 1_000_000_000;

/// Wraps the module's clock to add a per-unit offset. Returns `None` if it does not read a clock.
///
/// # Errors
/// A [`Refusal`] if `wasm` is not a valid module.
pub fn add_random_offset(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let Some(mut pass) = ClockOffset::new(&info) else { return Ok(None) };
    let edits = pass.edits();
    reencode(wasm, &info, &mut pass, edits).map(Some)
}

/// The pass that redirects clock calls to wrapper functions.
struct ClockOffset {
    clock: Import,
    poll: Option<Import>,
    /// The index of `random_get`, which is added to the imports if necessary.
    random: u32,
    imports_random: bool,
    /// The number of imported functions in the input.
    import_count: u32,
    /// The number of functions, including an added `random_get`.
    functions: u32,
    types: u32,
    globals: u32,
}

/// An imported WASI function.
#[derive(Clone, Copy)]
struct Import {
    index: u32,
    ty: u32,
}

impl ClockOffset {
    fn new(info: &ModuleInfo<'_>) -> Option<Self> {
        let (clock, poll) = (import(info, "clock_time_get")?, import(info, "poll_oneoff"));
        let random = import(info, "random_get").map(|import| import.index);
        let import_count = info.imported_function_count();
        Some(Self {
            clock,
            poll,
            random: random.unwrap_or(import_count),
            imports_random: random.is_some(),
            import_count,
            functions: to_u32(info.functions.len()) + u32::from(random.is_none()),
            types: to_u32(info.types.len()),
            globals: to_u32(info.globals.len()),
        })
    }

    /// The index of the wrapper for `clock_time_get`.
    fn clock_wrapper(&self) -> u32 {
        self.functions
    }

    /// The index of the wrapper for `poll_oneoff`.
    fn poll_wrapper(&self) -> u32 {
        self.functions + 1
    }

    /// The index of the function that converts absolute timeouts to the sandbox's clock and back.
    fn shift_timeouts(&self) -> u32 {
        self.functions + 2
    }

    /// The index of the global that stores the offset. It is 0 until the clock is first read.
    fn offset_global(&self) -> u32 {
        self.globals
    }

    /// `(clock, precision, time) -> errno`.
    fn clock_body(&self) -> Function {
        let (clock, precision, time, errno) = (0, 1, 2, 3);
        let mut body = Function::new([(1, ValType::I32)]);
        let mut code = body.instructions();
        code.global_get(self.offset_global()).i64_eqz().if_(BlockType::Empty);
        code.local_get(time).i32_const(8).call(self.random);
        code.local_tee(errno).if_(BlockType::Empty).local_get(errno).return_().end();
        code.local_get(time).i64_load(unaligned(0)).i64_const(OFFSET_NS_MAX).i64_rem_u();
        code.i64_const(1).i64_or().global_set(self.offset_global()).end();
        code.local_get(clock).local_get(precision).local_get(time).call(self.clock.index);
        code.local_tee(errno).if_(BlockType::Empty).local_get(errno).return_().end();
        code.local_get(time).local_get(time).i64_load(unaligned(0));
        code.global_get(self.offset_global()).i64_add();
        code.i64_store(unaligned(0)).i32_const(0).end();
        body
    }

    /// `(subscriptions, events, count, events_count) -> errno`.
    fn poll_body(&self, poll: Import) -> Function {
        let mut body = Function::new([]);
        let mut code = body.instructions();
        timeouts::call_poll(poll.index, self.shift_timeouts(), &mut code);
        code.end();
        body
    }

    fn edits(&self) -> Edits {
        let mut appended = vec![(self.clock.ty, self.clock_body())];
        if let Some(poll) = self.poll {
            appended.push((poll.ty, self.poll_body(poll)));
            let shift = timeouts::shift_body(timeouts::RANDOM_MARK, |code| {
                _ = code.global_get(self.offset_global())
            });
            appended.push((self.types + 1, shift));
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
            _ if index == self.clock.index => self.clock_wrapper(),
            Some(poll) if index == poll.index => self.poll_wrapper(),
            _ if index < self.import_count => index,
            _ => index + u32::from(!self.imports_random),
        }
    }
}

fn import(info: &ModuleInfo<'_>, name: &str) -> Option<Import> {
    info.wasi_import(name).map(|(index, ty)| Import { index, ty })
}
