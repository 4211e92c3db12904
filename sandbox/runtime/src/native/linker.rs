//! Binds each import in `manyhands_prepare::abi::IMPORTS` to the [`HostState`] method of that name.

use manyhands_prepare::abi;
use wasmtime::{Caller, Linker};

use super::store::StoreData;
use crate::errno::{Errno, Fault};
use crate::host::HostState;
use crate::wasi::calls::with_calls;
use crate::wasi::memory::GuestMemory;

macro_rules! linker {
    (
        with_memory { $($name:ident($($arg:ident: $ty:ty),*);)* }
        scalar { $($scalar:ident($($scalar_arg:ident: $scalar_ty:ty),*);)* }
        unsupported { $($missing:ident($($missing_ty:ty),*);)* }
    ) => {
        fn add_wasi_calls(linker: &mut Linker<StoreData>) -> wasmtime::Result<()> {
            $(linker.func_wrap(
                abi::WASI,
                stringify!($name),
                |mut caller: Caller<'_, StoreData>, $($arg: $ty),*| {
                    call_host(&mut caller, |host, memory| host.$name(memory, $($arg),*))
                },
            )?;)*
            $(linker.func_wrap(
                abi::WASI,
                stringify!($scalar),
                |mut caller: Caller<'_, StoreData>, $($scalar_arg: $scalar_ty),*| {
                    call_host(&mut caller, |host, _| host.$scalar($($scalar_arg),*))
                },
            )?;)*
            $(linker.func_wrap(abi::WASI, stringify!($missing), |$(_: $missing_ty),*| {
                u32::from(Errno::NOTSUP.0)
            })?;)*
            Ok(())
        }
    };
}

with_calls!(linker);

/// Defines all the functions that a guest can import.
pub(super) fn add_imports(linker: &mut Linker<StoreData>) -> wasmtime::Result<()> {
    linker.func_wrap(
        abi::MANYHANDS,
        "progress",
        |mut caller: Caller<'_, StoreData>, ppm: u32| {
            call_host(&mut caller, |host, _| host.progress(ppm))?;
            let StoreData { host, events, .. } = caller.data_mut();
            events.emit_progress(host.progress_ppm);
            Ok(())
        },
    )?;
    linker.func_wrap(abi::WASI, "proc_exit", |mut caller: Caller<'_, StoreData>, code: u32| {
        call_host(&mut caller, |host, _| host.proc_exit(code)).map(drop)
    })?;
    add_wasi_calls(linker)
}

/// Runs a host call on the guest's current memory, and converts its result for wasmtime.
fn call_host(
    caller: &mut Caller<'_, StoreData>,
    call: impl FnOnce(&mut HostState, &mut GuestMemory<'_>) -> Result<(), Fault>,
) -> wasmtime::Result<u32> {
    // A `start` function runs before instantiation is complete, so it must look up the export.
    let memory = match caller.data().memory {
        Some(memory) => memory,
        None => caller
            .get_export("memory")
            .and_then(wasmtime::Extern::into_memory)
            .ok_or_else(|| wasmtime::Error::msg("the program does not export `memory`"))?,
    };
    let (bytes, data) = memory.data_and_store_mut(&mut *caller);
    let result = call(&mut data.host, &mut GuestMemory::Direct(bytes));
    if let Some(preview) = data.host.preview.take() {
        data.events.emit_preview(preview);
    }
    match result {
        Ok(()) => Ok(0),
        Err(Fault::Errno(errno)) => Ok(errno.0.into()),
        Err(Fault::Stop(stop)) => Err(wasmtime::Error::new(stop)),
    }
}
