//! Instantiates a program in wasmtime, calls its entry points, and classifies the engine's errors.

use manyhands_prepare::abi;
use manyhands_prepare::backtrace::Frame;
use wasmtime::{
    GcHeapOutOfMemory, Instance, Memory, Store, ThrownException, TypedFunc, Val, WasmBacktrace,
    WasmResults,
};

use super::backtrace::frames;
use super::events::EventSink;
use super::program::{Program, module_error};
use super::store::{OutOfMemory, StoreData};
use crate::errno::Stop;
use crate::failure::{AppErrorKind, HostError, HostErrorKind, Limit, Trap};
use crate::host::HostState;
use crate::termination::Termination;

/// An instantiated guest.
pub(super) struct GuestInstance<'a> {
    pub(super) program: &'a Program,
    pub(super) store: Store<StoreData>,
    pub(super) instance: Instance,
    pub(super) memory: Memory,
}

impl<'a> GuestInstance<'a> {
    /// Instantiates `program`. A failure also returns the store, which holds the guest's log.
    pub(super) fn new(
        program: &'a Program,
        host: HostState,
        events: EventSink,
    ) -> Result<Self, (Store<StoreData>, Termination)> {
        let data = StoreData { host, memory: None, events };
        let mut store = Store::new(program.instance_pre.module().engine(), data);
        store.limiter(|data| data);
        if let Some(set_up) = &program.set_up_store
            && let Err(error) = set_up(&mut store)
        {
            return Err((store, classify_error(&error)));
        }
        if program.memory_bytes_min > store.data().host.limits.memory_bytes {
            store.data_mut().host.hit_memory_limit = true;
            return Err((store, Termination::AppError(AppErrorKind::Limit(Limit::Memory))));
        }
        let instance = match program.instance_pre.instantiate(&mut store) {
            Ok(instance) => instance,
            Err(error) => return Err((store, classify_error(&error))),
        };
        let Some(memory) = instance.get_memory(&mut store, "memory") else {
            return Err((store, module_error("the program does not export `memory`").into()));
        };
        #[cfg(target_os = "linux")]
        super::huge_pages::request(memory, &store);
        store.data_mut().memory = Some(memory);
        Ok(Self { program, store, instance, memory })
    }

    /// Calls the export `name`, which has no parameters or results.
    pub(super) fn call(&mut self, name: &str) -> Result<(), Termination> {
        self.export::<()>(name)?.call(&mut self.store, ()).map_err(|error| classify_error(&error))
    }

    /// Calls `_initialize`, if the step program exports it.
    pub(super) fn initialize(&mut self) -> Result<(), Termination> {
        if self.instance.get_func(&mut self.store, abi::ENTRY_INITIALIZE).is_none() {
            return Ok(());
        }
        self.call(abi::ENTRY_INITIALIZE)
    }

    /// Calls `manyhands_warm`, and resets the work count: warm-up is shared between units, so it
    /// counts toward none of them.
    pub(super) fn warm_up(&mut self) -> Result<(), Termination> {
        self.call(abi::ENTRY_WARM)?;
        let counter = self.instance.get_global(&mut self.store, abi::WORK);
        let reset = counter.and_then(|counter| counter.set(&mut self.store, Val::I64(0)).ok());
        reset.ok_or_else(|| module_error("the program has no instruction counter").into())
    }

    /// The guest's work count. After a trap it lacks the work that the active calls had not yet
    /// flushed, which is the same on every machine.
    pub(super) fn work(&mut self) -> u64 {
        let counter = self.instance.get_global(&mut self.store, abi::WORK);
        let count = counter.and_then(|counter| counter.get(&mut self.store).i64());
        count.unwrap_or_default().cast_unsigned()
    }

    pub(super) fn export<R: WasmResults>(
        &mut self,
        name: &str,
    ) -> Result<TypedFunc<(), R>, HostError> {
        self.instance.get_typed_func(&mut self.store, name).map_err(module_error)
    }
}

pub(super) fn classify_error(error: &wasmtime::Error) -> Termination {
    if let Some(stop) = error.downcast_ref::<Stop>() {
        return (*stop).into();
    }
    if let Some(trap) = error.downcast_ref::<wasmtime::Trap>() {
        return classify_trap(*trap, frames(error));
    }
    if error.is::<ThrownException>() {
        return Termination::AppError(AppErrorKind::Trap(Trap::Uncaught));
    }
    let is_out_of_memory = error.is::<OutOfMemory>() || error.is::<GcHeapOutOfMemory<()>>();
    let kind = if is_out_of_memory { HostErrorKind::Memory } else { HostErrorKind::Engine };
    // The guest's backtrace, which wasmtime adds last, is of no use to the volunteer.
    let causes = error.chain().skip(error.is::<WasmBacktrace>().into()).map(ToString::to_string);
    HostError::new(kind, causes.collect::<Vec<_>>().join(": ")).into()
}

fn classify_trap(trap: wasmtime::Trap, stack: Vec<Frame>) -> Termination {
    use wasmtime::Trap as T;
    let trap = match trap {
        T::UnreachableCodeReached => Trap::Unreachable,
        T::MemoryOutOfBounds => Trap::MemoryOutOfBounds,
        T::TableOutOfBounds => Trap::TableOutOfBounds,
        T::IndirectCallToNull => Trap::NullFunction,
        T::BadSignature => Trap::WrongSignature,
        T::IntegerOverflow => Trap::IntegerOverflow,
        T::IntegerDivisionByZero => Trap::DivisionByZero,
        T::BadConversionToInteger => Trap::BadConversion,
        T::NullReference => Trap::NullException,
        T::StackOverflow => return Termination::Trap(AppErrorKind::Limit(Limit::Calls), stack),
        other => return HostError::new(HostErrorKind::Engine, other).into(),
    };
    Termination::Trap(AppErrorKind::Trap(trap), stack)
}
