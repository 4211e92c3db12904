//! The list of WASI calls, and a dispatcher that invokes their [`HostState`] methods by name.

use crate::errno::{Errno, Fault};
use crate::host::HostState;
use crate::wasi::memory::GuestMemory;

/// Passes the signatures of all calls that return an errno to the macro `$bind`.
macro_rules! with_calls {
    ($bind:ident) => {
        $bind! {
            with_memory {
                args_get(pointers: u32, text: u32);
                args_sizes_get(count: u32, bytes: u32);
                environ_get(pointers: u32, text: u32);
                environ_sizes_get(count: u32, bytes: u32);
                clock_res_get(clock: u32, resolution: u32);
                clock_time_get(clock: u32, precision: u64, time: u32);
                random_get(pointer: u32, length: u32);
                poll_oneoff(subscriptions: u32, events: u32, count: u32, events_count: u32);
                fd_fdstat_get(fd: u32, status: u32);
                fd_filestat_get(fd: u32, status: u32);
                fd_pread(fd: u32, buffers: u32, count: u32, offset: u64, nread: u32);
                fd_prestat_get(fd: u32, status: u32);
                fd_prestat_dir_name(fd: u32, pointer: u32, length: u32);
                fd_pwrite(fd: u32, buffers: u32, count: u32, offset: u64, nwritten: u32);
                fd_read(fd: u32, buffers: u32, count: u32, nread: u32);
                fd_readdir(fd: u32, buffer: u32, length: u32, cookie: u64, bufused: u32);
                fd_seek(fd: u32, delta: i64, whence: u32, position: u32);
                fd_tell(fd: u32, position: u32);
                fd_write(fd: u32, buffers: u32, count: u32, nwritten: u32);
                path_create_directory(directory: u32, path: u32, length: u32);
                path_filestat_get(directory: u32, lookup: u32, path: u32, length: u32, status: u32);
                path_open(
                    directory: u32, lookup: u32, path: u32, length: u32, oflags: u32, rights: u64,
                    inheriting: u64, flags: u32, new_fd: u32
                );
                path_remove_directory(directory: u32, path: u32, length: u32);
                path_rename(
                    from_directory: u32, from: u32, from_length: u32, to_directory: u32, to: u32,
                    to_length: u32
                );
                path_unlink_file(directory: u32, path: u32, length: u32);
                path_filestat_set_times(
                    directory: u32, lookup: u32, path: u32, length: u32, accessed: u64,
                    modified: u64, flags: u32
                );
                path_link(
                    from_directory: u32, lookup: u32, from: u32, from_length: u32,
                    to_directory: u32, to: u32, to_length: u32
                );
                path_readlink(
                    directory: u32, path: u32, path_length: u32, buffer: u32, length: u32,
                    bufused: u32
                );
                path_symlink(
                    target: u32, target_length: u32, directory: u32, path: u32, path_length: u32
                );
            }
            scalar {
                fd_advise(fd: u32, offset: u64, length: u64, advice: u32);
                fd_allocate(fd: u32, offset: u64, length: u64);
                fd_close(fd: u32);
                fd_datasync(fd: u32);
                fd_fdstat_set_flags(fd: u32, flags: u32);
                fd_fdstat_set_rights(fd: u32, base: u64, inheriting: u64);
                fd_filestat_set_size(fd: u32, size: u64);
                fd_filestat_set_times(fd: u32, accessed: u64, modified: u64, flags: u32);
                fd_renumber(from: u32, to: u32);
                fd_sync(fd: u32);
                proc_raise(signal: u32);
                sched_yield();
                sock_shutdown(fd: u32, how: u32);
            }
            unsupported {
                sock_accept(u32, u32, u32);
                sock_recv(u32, u32, u32, u32, u32, u32);
                sock_send(u32, u32, u32, u32, u32);
            }
        }
    };
}
#[cfg(not(target_family = "wasm"))]
pub(crate) use with_calls;

/// A parameter type of WASI.
trait Parameter {
    fn from_bits(bits: u64) -> Self;
}

impl Parameter for u32 {
    #[expect(clippy::cast_possible_truncation, reason = "the upper half is only a sign extension")]
    fn from_bits(bits: u64) -> Self {
        bits as Self
    }
}

impl Parameter for u64 {
    fn from_bits(bits: u64) -> Self {
        bits
    }
}

impl Parameter for i64 {
    fn from_bits(bits: u64) -> Self {
        bits.cast_signed()
    }
}

macro_rules! dispatcher {
    (
        with_memory { $($name:ident($($arg:ident: $ty:ty),*);)* }
        scalar { $($scalar:ident($($scalar_arg:ident: $scalar_ty:ty),*);)* }
        unsupported { $($missing:ident($($missing_ty:ty),*);)* }
    ) => {
        /// Calls the import `name`, for engines without typed imports. `None` if it is unknown.
        pub(crate) fn dispatch(
            host: &mut HostState,
            memory: &mut GuestMemory<'_>,
            name: &str,
            args: &[u64],
        ) -> Option<Result<(), Fault>> {
            let mut args = args.iter().copied();
            Some(match name {
                $(stringify!($name) => host.$name(memory, $(<$ty>::from_bits(args.next()?)),*),)*
                $(stringify!($scalar) => host.$scalar($(<$scalar_ty>::from_bits(args.next()?)),*),)*
                $(stringify!($missing))|* => Err(Errno::NOTSUP.into()),
                "progress" => host.progress(u32::from_bits(args.next()?)),
                "proc_exit" => host.proc_exit(u32::from_bits(args.next()?)),
                _ => return None,
            })
        }
    };
}

with_calls!(dispatcher);

#[cfg(test)]
mod tests;
