//! Lowers the resource limits of a slot process.

use std::io;

use manyhands_sandbox::{FILE_BYTES_MAX, MEMORY_BYTES_MAX};
use nix::sys::resource::{Resource, rlim_t, setrlimit};

use crate::isolation::IsolationLayer;

/// Enough for the pipes, the socket, and a few inputs, checkpoints or outputs at a time.
const FILES_MAX: rlim_t = 64;
/// Enough for a checkpoint of the largest guest with all its files, even if it does not compress.
const FILE_SIZE_MAX: rlim_t = 2 * (MEMORY_BYTES_MAX + 2 * FILE_BYTES_MAX);

/// Lowers the limits permanently. Address space is not limited, because the engine reserves
/// gigabytes per guest and uses little of it. `RLIMIT_NPROC` is not set, because it counts all of
/// the user's processes and could deny a slot its threads; seccomp forbids new processes instead.
pub(super) fn apply() -> io::Result<IsolationLayer> {
    let limits = [
        (Resource::RLIMIT_CORE, 0),
        (Resource::RLIMIT_NOFILE, FILES_MAX),
        (Resource::RLIMIT_FSIZE, FILE_SIZE_MAX),
        (Resource::RLIMIT_MEMLOCK, 0),
        (Resource::RLIMIT_MSGQUEUE, 0),
        (Resource::RLIMIT_RTPRIO, 0),
    ];
    for (resource, limit) in limits {
        let (_, hard) = nix::sys::resource::getrlimit(resource)?;
        let limit = limit.min(hard);
        setrlimit(resource, limit, limit)?;
    }
    let detail = format!("at most {FILES_MAX} open files, no locked memory, no core dumps");
    Ok(IsolationLayer::active("limits", detail))
}
