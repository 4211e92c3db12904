//! Job objects, which limit processes and kill them when the job's handle is closed.

use std::io;
use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::ptr::{null, null_mut};

use tokio::process::Child;
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_ACTIVE_PROCESS,
    JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
    JOB_OBJECT_LIMIT_PROCESS_MEMORY, JOBOBJECT_BASIC_UI_RESTRICTIONS,
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JOBOBJECTINFOCLASS, JobObjectBasicUIRestrictions,
    JobObjectExtendedLimitInformation, QueryInformationJobObject, SetInformationJobObject,
};
use windows_sys::Win32::System::SystemServices::JOB_OBJECT_UILIMIT_ALL;

use super::{check, owned, size};

const SINGLE_PROCESS: u32 = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
    | JOB_OBJECT_LIMIT_ACTIVE_PROCESS
    | JOB_OBJECT_LIMIT_PROCESS_MEMORY
    | JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION;

/// A job object. Its processes are killed when this is dropped, or this process dies.
#[derive(Debug)]
pub struct Job(pub(super) OwnedHandle);

impl Job {
    /// Creates a job without resource limits.
    pub fn new() -> io::Result<Self> {
        let job = Self(unsafe { owned(CreateJobObjectW(null(), null())) }?);
        let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
        limits.BasicLimitInformation.LimitFlags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE;
        job.set(JobObjectExtendedLimitInformation, &limits).map(|()| job)
    }

    /// Limits the job to one process and `memory_bytes` of committed memory, without crash dialogs.
    pub fn limit(&self, memory_bytes: u64) -> io::Result<()> {
        let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
        limits.BasicLimitInformation.LimitFlags = SINGLE_PROCESS;
        limits.BasicLimitInformation.ActiveProcessLimit = 1;
        limits.ProcessMemoryLimit = usize::try_from(memory_bytes).unwrap_or(usize::MAX);
        self.set(JobObjectExtendedLimitInformation, &limits)
    }

    /// Denies access to the clipboard, other processes' windows, desktop settings and logoff.
    pub fn deny_desktop(&self) -> io::Result<()> {
        // Later versions of Windows added flags that earlier ones refuse.
        let flags = JOB_OBJECT_UILIMIT_ALL & 0xff;
        let limits = JOBOBJECT_BASIC_UI_RESTRICTIONS { UIRestrictionsClass: flags };
        self.set(JobObjectBasicUIRestrictions, &limits)
    }

    /// Adds a running process and its future children to the job.
    pub fn add(&self, child: &Child) -> io::Result<()> {
        let Some(process) = child.raw_handle() else { return Ok(()) };
        check(unsafe { AssignProcessToJobObject(self.0.as_raw_handle(), process) })
    }

    fn set<T>(&self, class: JOBOBJECTINFOCLASS, value: &T) -> io::Result<()> {
        let (job, value) = (self.0.as_raw_handle(), std::ptr::from_ref(value).cast());
        check(unsafe { SetInformationJobObject(job, class, value, size::<T>()) })
    }
}

/// Whether this process is in a job with the limits of [`Job::limit`].
#[must_use]
pub fn is_limited() -> bool {
    query::<JOBOBJECT_EXTENDED_LIMIT_INFORMATION>(JobObjectExtendedLimitInformation)
        .is_some_and(|job| job.BasicLimitInformation.LimitFlags & SINGLE_PROCESS == SINGLE_PROCESS)
}

/// Whether this process is in a job with the limits of [`Job::deny_desktop`].
#[must_use]
pub fn is_desktop_denied() -> bool {
    query::<JOBOBJECT_BASIC_UI_RESTRICTIONS>(JobObjectBasicUIRestrictions)
        .is_some_and(|limits| limits.UIRestrictionsClass & 0xff == 0xff)
}

fn query<T: Default>(class: JOBOBJECTINFOCLASS) -> Option<T> {
    let mut value = T::default();
    let buffer = (&raw mut value).cast();
    // A null handle means this process's own job.
    let succeeded =
        unsafe { QueryInformationJobObject(null_mut(), class, buffer, size::<T>(), null_mut()) };
    (succeeded != 0).then_some(value)
}
