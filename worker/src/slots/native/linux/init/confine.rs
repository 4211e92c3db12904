//! Starts the unit's command under Landlock and seccomp.
//!
//! Those restrict a thread and its descendants. So a thread applies them to itself, starts the
//! command and exits, and the rest of the init stays able to measure the unit.

use std::fs::{self, File};
use std::io::{self, PipeWriter};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

use landlock::{
    ABI, Access as _, AccessFs, CompatLevel, Compatible as _, PathBeneath, PathFd, Ruleset,
    RulesetAttr as _, RulesetCreatedAttr as _, RulesetStatus, Scope,
};
use manyhands_os::advice;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::SigSet;
use nix::sys::stat::{Mode, umask};
use nix::unistd::Pid;

use super::{processes, seccomp};
use crate::slots::native::linux::layout::{DEVICES, INIT, SCRATCH, STDIN, UNIT_FOLDERS, WORK};
use crate::slots::native::linux::messages::{End, Launch, TASKS_BACKSTOP};

/// An older kernel enforces the subset of this that it supports.
const NEWEST_ABI: ABI = ABI::V6;

/// Starts the command with these pipes as its standard output and error. The inner error is the
/// unit's end, if it has no process.
pub(super) fn start(launch: &Launch, pipes: [PipeWriter; 2]) -> io::Result<Result<Pid, End>> {
    limit_resources(launch)?;
    // Archives record the permissions of their files.
    umask(Mode::from_bits_truncate(0o022));
    let start = || {
        let stdin =
            File::open(Path::new(SCRATCH).join(STDIN)).map_or_else(|_| Stdio::null(), Stdio::from);
        if launch.is_idle {
            crate::slots::process::lower_thread_priority()?;
        }
        processes::pin(None, &launch.cpus);
        restrict_files().map_err(|error| io::Error::other(format!("Landlock {error}")))?;
        seccomp::apply()
            .map_err(|error| io::Error::other(format!("cannot use seccomp: {error}")))?;
        let Some((program, args)) = launch.args.split_first() else {
            return Ok(Err(End::Success(Vec::new())));
        };
        SigSet::empty().thread_set_mask()?;
        let [stdout, stderr] = pipes;
        let mut command = Command::new(program);
        command.args(args).env_clear().envs(&launch.env).current_dir(Path::new(SCRATCH).join(WORK));
        Ok(match command.stdin(stdin).stdout(stdout).stderr(stderr).spawn() {
            Ok(child) => Ok(Pid::from_raw(child.id().cast_signed())),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(error),
            Err(error) if error.kind() == io::ErrorKind::OutOfMemory => return Err(error),
            Err(error) => Err(End::Failed(127, not_started(program, &error))),
        })
    };
    thread::scope(|scope| {
        let thread = thread::Builder::new().name("start".to_owned()).spawn_scoped(scope, start)?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn not_started(program: &str, error: &io::Error) -> String {
    let script = fs::read(Path::new(SCRATCH).join(WORK).join(program)).ok();
    let first_line = script.as_ref().and_then(|it| it.split(|byte| *byte == b'\n').next());
    let cause = match (first_line, error.kind()) {
        (Some(_), _) if !program.contains('/') => format!("write `./{program}` to run an input"),
        (Some([b'#', b'!', .., b'\r']), _) => "its lines end as on Windows, with CR LF".to_owned(),
        (Some([b'#', b'!', interpreter @ ..]), io::ErrorKind::NotFound) => format!(
            "the image has no `{}`; start the script with `#!/usr/bin/env NAME`",
            String::from_utf8_lossy(interpreter).trim().chars().take(200).collect::<String>()
        ),
        (Some(_), io::ErrorKind::NotFound) => "the image lacks its dynamic loader".to_owned(),
        (None, io::ErrorKind::NotFound) => {
            "it is neither in the image's PATH nor an input".to_owned()
        }
        _ => advice::describe(error),
    };
    format!("the program `{program}` cannot start: {cause}")
}

/// Sets the kernel's limits, which hold between two measurements too.
fn limit_resources(launch: &Launch) -> io::Result<()> {
    let limits = [
        (Resource::RLIMIT_FSIZE, launch.limits.scratch_bytes.saturating_add(1 << 20)),
        (Resource::RLIMIT_NPROC, TASKS_BACKSTOP),
        (Resource::RLIMIT_NICE, 0),
        (Resource::RLIMIT_RTPRIO, 0),
    ];
    for (resource, limit) in limits {
        let limit = limit.min(getrlimit(resource)?.1);
        setrlimit(resource, limit, limit)?;
    }
    Ok(())
}

/// Allows reading the image, and writing the unit's own folders. The mounts do so too.
fn restrict_files() -> Result<(), Box<dyn std::error::Error>> {
    let (read, all) = (AccessFs::from_read(NEWEST_ABI), AccessFs::from_all(NEWEST_ABI));
    let write = all & !(AccessFs::MakeBlock | AccessFs::MakeChar);
    let mut rules: Vec<(PathBuf, _)> = vec![("/".into(), AccessFs::ReadDir.into())];
    for entry in fs::read_dir("/")? {
        let entry = entry?;
        if !entry.file_type()?.is_symlink()
            && ![INIT, SCRATCH].map(Path::new).contains(&&*entry.path())
        {
            rules.push((entry.path(), read));
        }
    }
    rules.extend(DEVICES.map(|device| (device.into(), write)));
    rules.extend(UNIT_FOLDERS.map(|folder| (Path::new(SCRATCH).join(folder), write)));
    rules.extend(Some((Path::new(SCRATCH).join(STDIN), read)).filter(|(path, _)| path.exists()));
    let mut ruleset = Ruleset::default()
        .set_compatibility(CompatLevel::BestEffort)
        .handle_access(all)?
        .scope(Scope::from_all(NEWEST_ABI))?
        .create()?;
    for (path, access) in rules {
        ruleset = ruleset.add_rule(PathBeneath::new(PathFd::new(path)?, access))?;
    }
    if ruleset.restrict_self()?.ruleset == RulesetStatus::NotEnforced {
        return Err("is off: it needs Linux 5.13, and `landlock` in the boot option `lsm=`".into());
    }
    Ok(())
}
