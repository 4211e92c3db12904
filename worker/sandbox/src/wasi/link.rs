//! The list of functions that the engine offers to guests: `manyhands_prepare::abi::IMPORTS`, each
//! bound to the method of the same name.

use manyhands_prepare::abi;
use wasmtime::{Caller, Linker};

use crate::host::Host;
use crate::instance::Guest;
use crate::wasi::calls::with_calls;
use crate::wasi::errno::{Errno, Fault};
use crate::wasi::memory::GuestMemory;

macro_rules! linker {
    (
        with_memory { $($name:ident($($arg:ident: $ty:ty),*);)* }
        scalar { $($scalar:ident($($scalar_arg:ident: $scalar_ty:ty),*);)* }
        unsupported { $($missing:ident($($missing_ty:ty),*);)* }
    ) => {
        fn link_calls(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
            $(linker.func_wrap(
                abi::WASI,
                stringify!($name),
                |mut caller: Caller<'_, Guest>, $($arg: $ty),*| {
                    enter(&mut caller, |host, memory| host.$name(memory, $($arg),*))
                },
            )?;)*
            $(linker.func_wrap(
                abi::WASI,
                stringify!($scalar),
                |mut caller: Caller<'_, Guest>, $($scalar_arg: $scalar_ty),*| {
                    enter(&mut caller, |host, _| host.$scalar($($scalar_arg),*))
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

/// Offers every importable function through `linker`.
pub(crate) fn link(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    linker.func_wrap(abi::OWN, "progress", |mut caller: Caller<'_, Guest>, ppm: u32| {
        enter(&mut caller, |host, _| host.progress(ppm))?;
        caller.data_mut().tell_progress();
        Ok(())
    })?;
    linker.func_wrap(abi::WASI, "proc_exit", |mut caller: Caller<'_, Guest>, code: u32| {
        enter(&mut caller, |host, _| host.proc_exit(code)).map(drop)
    })?;
    link_calls(linker)
}

/// Steps from the guest into `call`, with the guest's memory as it is now.
fn enter(
    caller: &mut Caller<'_, Guest>,
    call: impl FnOnce(&mut Host, &mut GuestMemory<'_>) -> Result<(), Fault>,
) -> wasmtime::Result<u32> {
    // Until instantiation is over, only a `start` function can get here, and only the export knows
    // the memory.
    let memory = match caller.data().memory {
        Some(memory) => memory,
        None => caller
            .get_export("memory")
            .and_then(wasmtime::Extern::into_memory)
            .ok_or_else(|| wasmtime::Error::msg("a module without memory"))?,
    };
    let (bytes, guest) = memory.data_and_store_mut(&mut *caller);
    match call(&mut guest.host, &mut GuestMemory::Direct(bytes)) {
        Ok(()) => Ok(0),
        Err(Fault::Errno(errno)) => Ok(errno.0.into()),
        Err(Fault::End(end)) => Err(wasmtime::Error::new(end)),
    }
}
