//! Gives a sealed slot the files of its current run, since it cannot open any.
//!
//! The slot sends a request on a socket of its own: one byte for the access, and a path. The reply
//! is an `errno`, and the file's descriptor if that is zero.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use manyhands_sandbox::internal::{FileAccess, use_broker};
use nix::libc;
use rustix::io::retry_on_intr;
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socketpair,
};

use crate::slots::command::RunSpec;
use crate::slots::process::ControlPipe;
use crate::slots::run_folders::RunFolders;

const ACCESSES: [FileAccess; 3] = [FileAccess::Read, FileAccess::Create, FileAccess::Commit];

/// One byte, and the longest path.
const REQUEST_BYTES_MAX: usize = 1 + libc::PATH_MAX as usize;

/// The files of one run.
#[derive(Debug)]
struct RunFiles {
    readable: BTreeSet<PathBuf>,
    writable: RunFolders,
}

impl RunFiles {
    fn allows(&self, access: FileAccess, path: &Path) -> bool {
        match access {
            FileAccess::Read => self.readable.contains(path),
            FileAccess::Create => self.writable.contains(path),
            FileAccess::Commit => {
                self.writable.contains(path) && self.writable.contains(&path.with_extension(""))
            }
        }
    }
}

/// The worker's side. Its thread ends with the slot's process.
#[derive(Debug)]
pub(crate) struct Broker(Arc<Mutex<Option<RunFiles>>>);

impl Broker {
    /// Passes the slot's end of a new socket through its control channel, which must be empty.
    pub(crate) fn start(control_pipe: &ControlPipe) -> io::Result<Self> {
        let (own_end, slot_end) =
            socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
        reply(control_pipe.as_ref().as_fd(), &Ok(slot_end))?;
        let files = Arc::new(Mutex::new(None));
        let shared = Arc::clone(&files);
        thread::Builder::new().name("broker".to_owned()).spawn(move || serve(&own_end, &shared))?;
        Ok(Self(files))
    }

    /// Allows the files of this run, instead of the previous one's.
    pub(crate) fn allow(&self, spec: &RunSpec) {
        let inputs = spec.inputs.iter().map(|input| &input.host_path);
        let readable = inputs.chain(&spec.resume).chain(&spec.image).cloned().collect();
        *lock(&self.0) = Some(RunFiles { readable, writable: RunFolders::new(spec) });
    }
}

impl Drop for Broker {
    /// A request of the dead process must not touch the files of the slot's next run.
    fn drop(&mut self) {
        *lock(&self.0) = None;
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn serve(socket: &OwnedFd, files: &Mutex<Option<RunFiles>>) -> io::Result<()> {
    let mut request = vec![0; REQUEST_BYTES_MAX];
    loop {
        let length = retry_on_intr(|| rustix::io::read(socket, &mut request[..]))?;
        let [access, path @ ..] = &request[..length] else { return Ok(()) };
        let (path, files) = (Path::new(OsStr::from_bytes(path)), lock(files));
        let is_allowed = |access: &&FileAccess| files.iter().any(|it| it.allows(**access, path));
        let result = match ACCESSES.get(usize::from(*access)).filter(is_allowed) {
            Some(access) => access.perform(path).map(OwnedFd::from),
            None => Err(io::Error::from_raw_os_error(libc::EACCES)),
        };
        drop(files);
        reply(socket.as_fd(), &result)?;
    }
}

fn reply(socket: BorrowedFd<'_>, result: &io::Result<OwnedFd>) -> io::Result<()> {
    let errno = result.as_ref().map_or_else(|it| it.raw_os_error().unwrap_or(libc::EIO), |_| 0);
    let descriptors: Vec<BorrowedFd<'_>> = result.iter().map(AsFd::as_fd).collect();
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut rights = SendAncillaryBuffer::new(&mut space);
    rights.push(SendAncillaryMessage::ScmRights(&descriptors));
    let errno = errno.to_le_bytes();
    retry_on_intr(|| sendmsg(socket, &[IoSlice::new(&errno)], &mut rights, SendFlags::NOSIGNAL))?;
    Ok(())
}

fn receive(socket: BorrowedFd<'_>) -> io::Result<OwnedFd> {
    let mut errno = libc::EPIPE.to_le_bytes();
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut rights = RecvAncillaryBuffer::new(&mut space);
    let flags = RecvFlags::CMSG_CLOEXEC;
    retry_on_intr(|| recvmsg(socket, &mut [IoSliceMut::new(&mut errno)], &mut rights, flags))?;
    let descriptor = rights.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    });
    descriptor.ok_or_else(|| io::Error::from_raw_os_error(i32::from_le_bytes(errno)))
}

/// The slot's side: receives the socket, and gets all further files through it.
pub(super) fn connect(control_pipe: &File) -> io::Result<()> {
    let socket = Mutex::new(receive(control_pipe.as_fd())?);
    use_broker(Box::new(move |access, path| {
        let number = (0..).zip(ACCESSES).filter(|(_, it)| *it == access).map(|(number, _)| number);
        let request: Vec<u8> = number.chain(path.as_os_str().as_bytes().iter().copied()).collect();
        let socket = lock(&socket);
        retry_on_intr(|| rustix::io::write(&*socket, &request))?;
        receive(socket.as_fd()).map(File::from)
    }));
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Read as _;

    use super::*;
    use crate::slots::CompileLimits;

    #[tokio::test]
    async fn only_the_files_of_the_current_run_are_given() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        fs::create_dir(path("slot")).unwrap();
        ["input", "key"].into_iter().for_each(|name| fs::write(path(name), name).unwrap());
        let (worker_end, slot_end) = tokio::net::UnixStream::pair().unwrap();
        let (_errors, control_pipe) = worker_end.into_split();
        let broker = Broker::start(&control_pipe).unwrap();
        let socket = receive(slot_end.as_fd()).unwrap();
        let ask = |access: u8, name: &str| {
            rustix::io::write(&socket, &[&[access], path(name).as_os_str().as_bytes()].concat())?;
            receive(socket.as_fd()).map(File::from)
        };
        let is_denied =
            |access, name| ask(access, name).unwrap_err().raw_os_error() == Some(libc::EACCES);
        assert!(is_denied(0, "input"));

        let limits = CompileLimits { memory_bytes: 0, threads: 0 };
        let spec = RunSpec::compile(path("key"), [0; 32], 0, limits);
        broker.allow(&RunSpec { resume: Some(path("input")), output_folder: path("slot"), ..spec });
        let mut text = String::new();
        ask(0, "input").unwrap().read_to_string(&mut text).unwrap();
        assert_eq!(text, "input");
        ask(1, "slot/checkpoint.new").and_then(|_| ask(2, "slot/checkpoint.new")).unwrap();
        assert!(path("slot/checkpoint").exists());
        for (access, name) in [
            (0, "key"),
            (0, "slot"),
            (0, "slot/checkpoint"),
            (1, "input"),
            (1, "slot/../key"),
            (2, "input"),
            (2, "slot/...new"),
            (3, "input"),
        ] {
            assert!(is_denied(access, name), "{access} {name}");
        }
        drop(broker);
        assert!(is_denied(0, "input"));
    }
}
