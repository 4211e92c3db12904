//! Starts a process inside a job object and an AppContainer, which `std::process` cannot do.

use std::ffi::{OsString, c_void};
use std::fs::File;
use std::io;
use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::os::windows::process::ExitStatusExt as _;
use std::path::Path;
use std::process::ExitStatus;
use std::ptr::{null, null_mut};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ntapi::ntpsapi::{NtResumeProcess, NtSuspendProcess};
use windows_sys::Win32::Foundation::{
    FILETIME, HANDLE, HANDLE_FLAG_INHERIT, SetHandleInformation, WAIT_OBJECT_0,
};
use windows_sys::Win32::Security::{SECURITY_CAPABILITIES, SID_AND_ATTRIBUTES};
use windows_sys::Win32::System::SystemServices::SE_GROUP_ENABLED;
use windows_sys::Win32::System::Threading::{
    CREATE_UNICODE_ENVIRONMENT, CreateProcessW, DETACHED_PROCESS, DeleteProcThreadAttributeList,
    EXTENDED_STARTUPINFO_PRESENT, GetCurrentProcess, GetExitCodeProcess, GetProcessTimes,
    IDLE_PRIORITY_CLASS, INFINITE, InitializeProcThreadAttributeList, MEMORY_PRIORITY_INFORMATION,
    MEMORY_PRIORITY_VERY_LOW, PROC_THREAD_ATTRIBUTE_HANDLE_LIST, PROC_THREAD_ATTRIBUTE_JOB_LIST,
    PROC_THREAD_ATTRIBUTE_SECURITY_CAPABILITIES, PROCESS_INFORMATION,
    PROCESS_POWER_THROTTLING_CURRENT_VERSION, PROCESS_POWER_THROTTLING_EXECUTION_SPEED,
    PROCESS_POWER_THROTTLING_STATE, ProcessMemoryPriority, ProcessPowerThrottling,
    STARTF_FORCEOFFFEEDBACK, STARTF_USESTDHANDLES, STARTUPINFOEXW, SetPriorityClass,
    SetProcessInformation, TerminateProcess, UpdateProcThreadAttribute, WaitForSingleObject,
};

use super::container::Container;
use super::job::Job;
use super::{check, duration, owned, size, wide};

/// Parameters for [`Process::spawn`].
#[derive(Debug)]
pub struct Launch<'a> {
    /// The program and its arguments, quoted.
    pub command_line: &'a str,
    /// All environment variables.
    pub environment: &'a [(&'a str, OsString)],
    /// The working folder.
    pub folder: &'a Path,
    /// Standard input, output and error, then any others. Nothing else is inherited.
    pub handles: &'a [File],
    /// The container, if any.
    pub container: Option<&'a Container>,
}

/// A process without a console. Dropping it kills it.
#[derive(Debug)]
pub struct Process {
    handle: Arc<OwnedHandle>,
    id: u32,
    job: Job,
}

impl Process {
    /// Starts a process that is in `job` from its first instruction.
    pub fn spawn(launch: &Launch<'_>, job: Job) -> io::Result<Self> {
        let handles: Vec<HANDLE> = launch.handles.iter().map(File::as_raw_handle).collect();
        let [input, output, error, ..] = handles[..] else {
            return Err(io::ErrorKind::InvalidInput.into());
        };
        for handle in &handles {
            check(unsafe {
                SetHandleInformation(*handle, HANDLE_FLAG_INHERIT, HANDLE_FLAG_INHERIT)
            })?;
        }
        let jobs = [job.0.as_raw_handle()];
        let capabilities = launch.container.iter().flat_map(|c| &c.capabilities);
        let enabled = SE_GROUP_ENABLED.cast_unsigned();
        let mut capabilities: Vec<_> = capabilities
            .map(|sid| SID_AND_ATTRIBUTES { Sid: sid.as_ptr(), Attributes: enabled })
            .collect();
        let security = [SECURITY_CAPABILITIES {
            AppContainerSid: launch.container.map_or(null_mut(), |container| container.sid),
            CapabilityCount: u32::try_from(capabilities.len()).map_err(io::Error::other)?,
            Capabilities: if capabilities.is_empty() {
                null_mut()
            } else {
                capabilities.as_mut_ptr()
            },
            Reserved: 0,
        }];
        let mut attributes = Attributes::new()?;
        attributes.set(PROC_THREAD_ATTRIBUTE_HANDLE_LIST, &handles)?;
        attributes.set(PROC_THREAD_ATTRIBUTE_JOB_LIST, &jobs)?;
        if launch.container.is_some() {
            attributes.set(PROC_THREAD_ATTRIBUTE_SECURITY_CAPABILITIES, &security)?;
        }
        let mut startup =
            STARTUPINFOEXW { lpAttributeList: attributes.as_ptr(), ..Default::default() };
        let info = &mut startup.StartupInfo;
        info.cb = size::<STARTUPINFOEXW>();
        info.dwFlags = STARTF_USESTDHANDLES | STARTF_FORCEOFFFEEDBACK;
        (info.hStdInput, info.hStdOutput, info.hStdError) = (input, output, error);
        let (mut line, folder) = (wide(launch.command_line), wide(launch.folder));
        let environment = environment_block(launch.environment);
        let mut spawned = PROCESS_INFORMATION::default();
        check(unsafe {
            CreateProcessW(
                null(),
                line.as_mut_ptr(),
                null(),
                null(),
                1,
                DETACHED_PROCESS | CREATE_UNICODE_ENVIRONMENT | EXTENDED_STARTUPINFO_PRESENT,
                environment.as_ptr().cast(),
                folder.as_ptr(),
                (&raw const startup).cast(),
                &raw mut spawned,
            )
        })?;
        let (_thread, handle) = unsafe { (owned(spawned.hThread), owned(spawned.hProcess)?) };
        let handle = Arc::new(handle);
        children().running.push(Arc::clone(&handle));
        Ok(Self { handle, id: spawned.dwProcessId, job })
    }

    /// The process id.
    #[must_use]
    pub const fn id(&self) -> Option<u32> {
        Some(self.id)
    }

    /// The job object that contains the process.
    #[must_use]
    pub const fn job(&self) -> &Job {
        &self.job
    }

    /// User and kernel time so far.
    #[must_use]
    pub fn cpu_time(&self) -> Option<Duration> {
        cpu_time(self.handle.as_raw_handle())
    }

    /// Suspends all threads of the process. Each call needs a matching [`Process::resume`].
    pub fn suspend(&self) {
        // This fails only if the process has exited.
        let _status = unsafe { NtSuspendProcess(self.handle.as_raw_handle().cast()) };
    }

    /// Undoes one [`Process::suspend`], if there was one.
    pub fn resume(&self) {
        let _status = unsafe { NtResumeProcess(self.handle.as_raw_handle().cast()) };
    }

    /// Kills the process without waiting for it to exit.
    ///
    /// # Errors
    /// If the process has already exited.
    pub fn start_kill(&mut self) -> io::Result<()> {
        check(unsafe { TerminateProcess(self.handle.as_raw_handle(), 1) })
    }

    /// Returns the exit status if the process has exited.
    pub fn try_wait(&mut self) -> io::Result<Option<ExitStatus>> {
        exit_status(&self.handle, 0)
    }

    /// Waits for the process to exit.
    pub async fn wait(&mut self) -> io::Result<ExitStatus> {
        let handle = Arc::clone(&self.handle);
        let status = tokio::task::spawn_blocking(move || exit_status(&handle, INFINITE)).await??;
        status.ok_or_else(|| io::Error::other("cannot get the child process's exit status"))
    }
}

fn exit_status(process: &OwnedHandle, timeout_ms: u32) -> io::Result<Option<ExitStatus>> {
    if unsafe { WaitForSingleObject(process.as_raw_handle(), timeout_ms) } != WAIT_OBJECT_0 {
        return Ok(None);
    }
    let mut code = 0;
    check(unsafe { GetExitCodeProcess(process.as_raw_handle(), &raw mut code) })?;
    Ok(Some(ExitStatus::from_raw(code)))
}

fn cpu_time(process: HANDLE) -> Option<Duration> {
    let [mut start, mut end, mut kernel, mut user] = [FILETIME::default(); 4];
    let succeeded = unsafe {
        GetProcessTimes(process, &raw mut start, &raw mut end, &raw mut kernel, &raw mut user)
    };
    (succeeded != 0).then(|| duration(kernel) + duration(user))
}

/// Builds an environment block: `NAME=value` entries sorted by name, and a final null.
fn environment_block(variables: &[(&str, OsString)]) -> Vec<u16> {
    let mut variables = variables.to_vec();
    variables.sort_by_key(|(name, _)| name.to_uppercase());
    let entries = variables.into_iter().flat_map(|(name, value)| {
        let mut entry = OsString::from(format!("{name}="));
        entry.push(value);
        wide(entry)
    });
    entries.chain([0, 0]).collect()
}

/// A list of process attributes, which borrows their values.
struct Attributes<'a> {
    memory: Vec<usize>,
    values: std::marker::PhantomData<&'a ()>,
}

impl<'a> Attributes<'a> {
    const COUNT_MAX: u32 = 3;

    fn new() -> io::Result<Self> {
        let mut bytes = 0;
        // This call fails by design, and reports the size.
        unsafe {
            InitializeProcThreadAttributeList(null_mut(), Self::COUNT_MAX, 0, &raw mut bytes)
        };
        let mut memory = vec![0; bytes.div_ceil(size_of::<usize>())];
        let list = memory.as_mut_ptr().cast();
        check(unsafe {
            InitializeProcThreadAttributeList(list, Self::COUNT_MAX, 0, &raw mut bytes)
        })?;
        Ok(Self { memory, values: std::marker::PhantomData })
    }

    fn set<T>(&mut self, attribute: u32, values: &'a [T]) -> io::Result<()> {
        let (list, attribute) = (self.as_ptr(), attribute as usize);
        let (values, bytes) = (values.as_ptr().cast(), size_of_val(values));
        check(unsafe {
            UpdateProcThreadAttribute(list, 0, attribute, values, bytes, null_mut(), null())
        })
    }

    fn as_ptr(&mut self) -> *mut c_void {
        self.memory.as_mut_ptr().cast()
    }
}

impl Drop for Attributes<'_> {
    fn drop(&mut self) {
        unsafe { DeleteProcThreadAttributeList(self.as_ptr()) };
    }
}

/// Tracks child processes, because Windows does not add a child's CPU time to its parent's.
struct Children {
    running: Vec<Arc<OwnedHandle>>,
    exited_cpu: Duration,
}

fn children() -> MutexGuard<'static, Children> {
    static CHILDREN: Mutex<Children> =
        Mutex::new(Children { running: Vec::new(), exited_cpu: Duration::ZERO });
    let mut children = CHILDREN.lock().unwrap_or_else(PoisonError::into_inner);
    let exited = children.running.extract_if(.., |h| !matches!(exit_status(h, 0), Ok(None)));
    let exited_cpu: Duration = exited.filter_map(|child| cpu_time(child.as_raw_handle())).sum();
    children.exited_cpu += exited_cpu;
    children
}

/// CPU time of this process and of every [`Process`] that it ever started.
#[must_use]
pub fn family_cpu_time() -> Duration {
    let children = children();
    let handles = children.running.iter().map(|child| child.as_raw_handle());
    let running = handles.chain([unsafe { GetCurrentProcess() }]).filter_map(cpu_time);
    children.exited_cpu + running.sum::<Duration>()
}

/// Gives this process the lowest CPU and memory priority. It needs no privilege.
///
/// # Errors
/// If the priority class is refused.
pub fn lower_priority() -> io::Result<()> {
    let memory = MEMORY_PRIORITY_INFORMATION { MemoryPriority: MEMORY_PRIORITY_VERY_LOW };
    // Otherwise Windows 11 may confine a background process to the efficiency cores.
    let unthrottled = PROCESS_POWER_THROTTLING_STATE {
        Version: PROCESS_POWER_THROTTLING_CURRENT_VERSION,
        ControlMask: PROCESS_POWER_THROTTLING_EXECUTION_SPEED,
        StateMask: 0,
    };
    unsafe {
        let process = GetCurrentProcess();
        // Both are hints that older systems refuse.
        let bytes = size::<MEMORY_PRIORITY_INFORMATION>();
        SetProcessInformation(process, ProcessMemoryPriority, (&raw const memory).cast(), bytes);
        let (state, bytes) = (&raw const unthrottled, size::<PROCESS_POWER_THROTTLING_STATE>());
        SetProcessInformation(process, ProcessPowerThrottling, state.cast(), bytes);
        check(SetPriorityClass(process, IDLE_PRIORITY_CLASS))
    }
}

/// In a child process, takes ownership of an additional handle from [`Launch::handles`]. The parent
/// passes the handle's value in the environment variable `variable`.
///
/// # Errors
/// If the variable does not contain an inherited handle, or the handle was already taken.
pub fn take_inherited(variable: &str) -> io::Result<File> {
    static TAKEN: Mutex<Vec<usize>> = Mutex::new(Vec::new());
    let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
    let number = std::env::var(variable).ok().and_then(|text| text.parse::<usize>().ok());
    let number = number.filter(|number| !taken.contains(number));
    let number = number
        .ok_or_else(|| io::Error::other(format!("{variable} is not a valid Windows handle")))?;
    let handle = std::ptr::without_provenance_mut(number);
    // This also checks that the handle is open.
    check(unsafe { SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0) })?;
    taken.push(number);
    // SAFETY: the parent opened it for this purpose, and it is taken only once.
    unsafe { owned(handle) }.map(File::from)
}
