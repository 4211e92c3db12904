//! Maps optimised code into memory, and runs steps in it on the memory of a wasmtime instance.

#![expect(unsafe_code, reason = "the code is generated at run time")]

use std::ffi::c_void;
use std::ptr;
use std::sync::{Mutex, MutexGuard};

use manyhands_tier::context::{Context, RESERVED_BYTES, VALUES_MAX};
use manyhands_tier::{LOAD_GLOBALS, Object, STORE_GLOBALS, exit_export};
use nix::libc;
use rustix::mm::{MapFlags, MprotectFlags, ProtFlags, mmap_anonymous, mprotect, munmap};
use wasmtime::{Extern, Func, Instance, Memory, Module, ModuleExport, Store, ValRaw};

use super::faults;
use crate::failure::{HostError, HostErrorKind};
use crate::native::store::StoreData;

/// Whether the processor has all of x86-64-v3.
pub(crate) fn is_supported() -> bool {
    macro_rules! has_all {
        ($($feature:tt)*) => { $(is_x86_feature_detected!($feature))&&* };
    }
    has_all!("avx2" "bmi1" "bmi2" "f16c" "fma" "lzcnt" "movbe" "popcnt")
}

/// The optimised code of a program, followed by its context.
pub(crate) struct Code {
    start: *mut u8,
    code_bytes: usize,
    total_bytes: usize,
    entry: usize,
    /// The module's function for each exit.
    exits: Vec<ModuleExport>,
    /// Held by the one run that uses the context.
    in_use: Mutex<()>,
}

// SAFETY: the code never changes, and `in_use` guards the context.
unsafe impl Send for Code {}
// SAFETY: as above.
unsafe impl Sync for Code {}

impl Code {
    /// `module` must be the bridged module from the same translation as `object`.
    pub(crate) fn load(object: Object, module: &Module) -> Result<Self, HostError> {
        let engine = module.engine();
        if !is_supported()
            || engine.get_memory_reservation() + engine.get_memory_guard_size() < RESERVED_BYTES
        {
            return Err(HostError::new(
                HostErrorKind::Engine,
                "this machine cannot run optimised code",
            ));
        }
        let map_error = |error| HostError::new(HostErrorKind::Memory, error);
        let (writable, total_bytes) = (ProtFlags::READ | ProtFlags::WRITE, object.total_bytes());
        // SAFETY: this is a new mapping.
        let start =
            unsafe { mmap_anonymous(ptr::null_mut(), total_bytes, writable, MapFlags::PRIVATE) };
        let code = Self {
            start: start.map_err(map_error)?.cast(),
            code_bytes: object.code_bytes(),
            total_bytes,
            entry: object.entry(),
            exits: (0..)
                .map_while(|number| module.get_export_index(&exit_export(number)))
                .collect(),
            in_use: Mutex::new(()),
        };
        let image = object.into_image(code.start.expose_provenance());
        // SAFETY: the image is a whole number of pages, at the start of the mapping.
        unsafe {
            code.start.copy_from_nonoverlapping(image.as_ptr(), image.len());
            let executable = MprotectFlags::READ | MprotectFlags::EXEC;
            mprotect(code.start.cast(), image.len(), executable).map_err(map_error)?;
        }
        Ok(code)
    }

    fn context(&self) -> *mut Context {
        self.start.wrapping_add(self.code_bytes).cast()
    }
}

impl Drop for Code {
    fn drop(&mut self) {
        // SAFETY: this is the whole mapping, and no run borrows it any more.
        _ = unsafe { munmap(self.start.cast(), self.total_bytes) };
    }
}

const _: () = assert!(size_of::<[ValRaw; VALUES_MAX]>() == std::mem::offset_of!(Context, memory));

/// One run's use of the optimised code.
pub(crate) struct OptimisedRun<'a> {
    code: &'a Code,
    _in_use: MutexGuard<'a, ()>,
    instance: Instance,
    memory: Memory,
    load_globals: Func,
    store_globals: Func,
    /// The exits that have been called.
    exits: Vec<Option<Func>>,
}

/// The state that an exit needs.
struct Host<'a, 'b> {
    run: &'a mut OptimisedRun<'b>,
    store: &'a mut Store<StoreData>,
    error: Option<wasmtime::Error>,
}

impl<'a> OptimisedRun<'a> {
    /// Returns `None` if another thread is running the code.
    pub(crate) fn start(
        code: &'a Code,
        instance: Instance,
        store: &mut Store<StoreData>,
    ) -> Option<Self> {
        Some(Self {
            code,
            _in_use: code.in_use.try_lock().ok()?,
            instance,
            memory: store.data().memory?,
            load_globals: instance.get_func(&mut *store, LOAD_GLOBALS)?,
            store_globals: instance.get_func(&mut *store, STORE_GLOBALS)?,
            exits: vec![None; code.exits.len()],
        })
    }

    /// Runs a step, and returns its result. `None` means that the optimised code has trapped.
    pub(crate) fn step(&mut self, store: &mut Store<StoreData>) -> wasmtime::Result<Option<i32>> {
        self.call(self.load_globals, store)?;
        let (code, context, memory) =
            (self.code, self.code.context(), self.memory.data_ptr(&store));
        let mut host = Host { run: self, store, error: None };
        // SAFETY: this run holds `in_use`. The memory never moves, and `Code::load` has checked its
        // reservation. The call above has set up the signal stack. Whether the code itself is safe
        // depends on LLVM, which is why a worker runs it only in a sealed process.
        let result = unsafe {
            (*context).memory = memory;
            (&raw mut (*context).exit).write(exit);
            (*context).host = (&raw mut host).cast();
            (*context).memmove = libc::memmove as *const c_void;
            (*context).memset = libc::memset as *const c_void;
            faults::call(code.start.add(code.entry))
        };
        // After an error, wasmtime's own globals are the current ones.
        host.error.map_or(Ok(()), Err)?;
        self.call(self.store_globals, store).map(|()| result)
    }

    /// Calls a function of the bridge on the context's values.
    fn call(&self, function: Func, store: &mut Store<StoreData>) -> wasmtime::Result<()> {
        let context = self.code.context();
        let values = ptr::slice_from_raw_parts_mut(context.cast::<ValRaw>(), VALUES_MAX);
        // SAFETY: such a function takes and returns only numbers, and at most this many. This run
        // holds `in_use`.
        unsafe {
            function.call_unchecked(&mut *store, values)?;
            (*context).memory_bytes = self.memory.data_size(store) as u64;
        }
        Ok(())
    }
}

impl Host<'_, '_> {
    /// This is not inlined, so that the frame of [`exit`] stays small.
    #[inline(never)]
    fn call(&mut self, number: usize) -> Option<()> {
        let Self { run, store, error } = self;
        if run.exits.get(number)?.is_none() {
            let export = run.instance.get_module_export(&mut **store, &run.code.exits[number]);
            run.exits[number] = export.and_then(Extern::into_func);
        }
        run.call(run.exits[number]?, store).map_err(|cause| *error = Some(cause)).ok()
    }
}

unsafe extern "C" fn exit(host: *mut c_void, number: u32) -> u32 {
    // SAFETY: `step` has stored this pointer, and does not use its target during the call.
    let host = unsafe { &mut *host.cast::<Host<'_, '_>>() };
    faults::call_out(|| host.call(number as usize)).flatten().is_none().into()
}
