//! Starts bubblewrap with our init as its first process.

use std::ffi::{OsStr, OsString};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::{env, fs, io};

use tokio::io::AsyncWriteExt as _;
use tokio::net::UnixStream;
use tokio::process::{Child, Command};

use super::layout::{CPUS, DEVICES, HOST_NAME, ID, INIT, SCRATCH};
use super::messages::INIT_VARIABLE;
use crate::slots::command::SlotProgram;

/// The options of every container. `--unshare-all` alone would go on without a user namespace.
const OPTIONS: [&str; 12] = [
    "--unshare-all",
    "--unshare-user",
    "--die-with-parent",
    "--as-pid-1",
    "--cap-drop",
    "ALL",
    "--uid",
    ID,
    "--gid",
    ID,
    "--hostname",
    HOST_NAME,
];

/// The host's folders and files that a container sees.
pub(super) struct Mounts<'a> {
    pub(super) root: &'a Path,
    pub(super) scratch: &'a Path,
    /// The folder with the description of the unit's CPUs.
    pub(super) cpus: &'a Path,
    /// Read-only inputs, each with its path in the container.
    pub(super) inputs: &'a [(PathBuf, PathBuf)],
}

#[derive(Debug)]
pub(super) struct Launcher {
    pub(super) bubblewrap: PathBuf,
    /// Holds the init's program, and the libraries that it is linked with.
    folder: PathBuf,
    /// The init's command line in a container.
    command: Vec<OsString>,
}

impl Launcher {
    /// Finds bubblewrap. The system's comes first, because only that has an AppArmor profile.
    pub(super) fn find_bubblewrap() -> Option<PathBuf> {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = [PathBuf::from("/usr/bin")].into_iter().chain(env::split_paths(&path));
        folders.map(|it| it.join("bwrap")).find(|it| it.is_absolute() && it.is_file())
    }

    /// Puts the init into the new `folder`, where an upgrade cannot replace it. It brings its own
    /// libraries, since the image's are untrusted.
    pub(super) async fn new(
        bubblewrap: PathBuf,
        SlotProgram { program, args }: &SlotProgram,
        folder: PathBuf,
    ) -> io::Result<Self> {
        fs::create_dir(&folder)?;
        let add = |source: &Path, name: &str| {
            let link = source.canonicalize().and_then(|it| fs::hard_link(it, folder.join(name)));
            link.or_else(|_| fs::copy(source, folder.join(name)).map(drop))
        };
        add(program, "init")?;
        // A dynamic loader then lists the libraries. A static program runs, and finds no input.
        let mut trace = Command::new(program);
        let trace = trace.args(args).env("LD_TRACE_LOADED_OBJECTS", "1").stdin(Stdio::null());
        let mut command: Vec<OsString> = Vec::new();
        for line in String::from_utf8_lossy(&trace.output().await?.stdout).lines() {
            let line = line.rsplit_once(" (").map_or(line, |(library, _)| library).trim();
            match line.split_once(" => ") {
                Some((name, path)) if !name.contains('/') => add(path.as_ref(), name)?,
                _ if line.starts_with('/') && line.contains("/ld-") => {
                    add(line.rsplit(" => ").next().unwrap_or(line).as_ref(), "loader")?;
                    command =
                        vec![format!("{INIT}/loader").into(), "--library-path".into(), INIT.into()];
                }
                _ => {}
            }
        }
        command.push(format!("{INIT}/init").into());
        command.extend(args.iter().cloned());
        Ok(Self { bubblewrap, folder, command })
    }

    /// Starts a container, and returns it with the socket to its init. `on_spawn` gets the process
    /// id before bubblewrap does anything.
    pub(super) async fn spawn(
        &self,
        mounts: &Mounts<'_>,
        on_spawn: impl FnOnce(u32) -> io::Result<()>,
    ) -> io::Result<(Child, UnixStream)> {
        let (ours, theirs) = net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let mut child = Command::new(&self.bubblewrap)
            .args(["--args", "0", "--"])
            .args(&self.command)
            .env_clear()
            .env(INIT_VARIABLE, "1")
            .current_dir("/")
            .stdin(Stdio::piped())
            .stdout(OwnedFd::from(theirs))
            .stderr(Stdio::piped())
            .process_group(0)
            .kill_on_drop(true)
            .spawn()?;
        child.id().map_or(Ok(()), on_spawn)?;
        if let Some(mut stdin) = child.stdin.take() {
            // If bubblewrap has exited, the caller reports its message.
            drop(stdin.write_all(&self.options(mounts)).await);
        }
        Ok((child, UnixStream::from_std(ours)?))
    }

    /// The options, each ended by a zero byte.
    fn options(&self, mounts: &Mounts<'_>) -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut add = |words: &[&OsStr]| {
            words.iter().for_each(|word| bytes.extend(word.as_bytes().iter().chain(&[0])));
        };
        add(&OPTIONS.map(OsStr::new));
        add(&["--ro-bind".as_ref(), mounts.root.as_ref(), "/".as_ref()]);
        add(&["--proc", "/proc"].map(OsStr::new));
        let mut bind = |option: &str, from: &Path, to: &Path| {
            add(&[option.as_ref(), from.as_ref(), to.as_ref()]);
        };
        bind("--ro-bind", &self.folder, INIT.as_ref());
        bind("--ro-bind", &mounts.cpus.join("cpu"), CPUS.as_ref());
        bind("--ro-bind", &mounts.cpus.join("cpuinfo"), "/proc/cpuinfo".as_ref());
        // The names of the user's keys are visible there.
        bind("--ro-bind-try", &mounts.root.join("dev/null"), "/proc/keys".as_ref());
        DEVICES.iter().for_each(|device| bind("--dev-bind", device.as_ref(), device.as_ref()));
        bind("--bind", mounts.scratch, SCRATCH.as_ref());
        mounts.inputs.iter().for_each(|(from, to)| bind("--ro-bind", from, to));
        bytes
    }
}
