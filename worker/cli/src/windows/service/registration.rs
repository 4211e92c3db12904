//! Creates, starts, stops and removes the Windows service and its folders.
//!
//! The service runs as LocalService, an unprivileged account that may list logon sessions.

use std::ffi::OsString;
use std::time::{Duration, Instant};
use std::{io, thread};

use manyhands_os::windows::acl;
use windows_service::service::{
    Service, ServiceAccess, ServiceAction, ServiceActionType, ServiceErrorControl,
    ServiceFailureActions, ServiceFailureResetPeriod, ServiceInfo, ServiceStartType, ServiceState,
    ServiceType,
};
use windows_service::service_manager::{ServiceManager, ServiceManagerAccess};

use super::NAME;
use crate::settings::Location;
use crate::windows::supervisor::STOP_TIME_MAX;

const DOES_NOT_EXIST: i32 = 1060;

/// The connection to the service control manager.
pub(crate) struct Registration(ServiceManager);

impl Registration {
    /// Fails without an administrator's rights.
    pub(crate) fn open() -> io::Result<Self> {
        let access = ServiceManagerAccess::CONNECT | ServiceManagerAccess::CREATE_SERVICE;
        ServiceManager::local_computer(None::<&str>, access).map(Self).map_err(to_io)
    }

    pub(crate) fn exists(&self) -> io::Result<bool> {
        Ok(self.service()?.is_some())
    }

    /// Creates the service, or updates it if it exists.
    pub(crate) fn create(&self, location: &Location) -> io::Result<()> {
        let command = ["worker", "service"].map(OsString::from);
        let info = ServiceInfo {
            name: NAME.into(),
            display_name: "Manyhands worker".into(),
            service_type: ServiceType::OWN_PROCESS,
            start_type: ServiceStartType::AutoStart,
            error_control: ServiceErrorControl::Normal,
            executable_path: std::env::current_exe()?,
            launch_arguments: command.into_iter().chain(location.arguments()).collect(),
            dependencies: Vec::new(),
            account_name: Some(r"NT AUTHORITY\LocalService".into()),
            account_password: None,
        };
        let service = match self.service()? {
            Some(service) => service.change_config(&info).map(|()| service),
            None => self.0.create_service(&info, ServiceAccess::ALL_ACCESS),
        };
        service.and_then(|service| configure(&service)).map_err(to_io)
    }

    pub(crate) fn start(&self) -> io::Result<()> {
        self.service()?.map_or(Ok(()), |service| service.start::<&str>(&[]).map_err(to_io))
    }

    /// Stops the service, if it is running, and waits until it has saved its work.
    pub(crate) fn stop(&self) -> io::Result<()> {
        let Some(service) = self.service()? else { return Ok(()) };
        let started = Instant::now();
        while started.elapsed() < 2 * STOP_TIME_MAX {
            match service.query_status().map_err(to_io)?.current_state {
                ServiceState::Stopped => return Ok(()),
                // This fails if the service has just begun to stop.
                ServiceState::Running => drop(service.stop()),
                _ => {}
            }
            thread::sleep(Duration::from_millis(200));
        }
        Err(io::Error::other("the service did not stop in time"))
    }

    pub(crate) fn delete(&self) -> io::Result<()> {
        self.service()?.map_or(Ok(()), |service| service.delete().map_err(to_io))
    }

    fn service(&self) -> io::Result<Option<Service>> {
        match self.0.open_service(NAME, ServiceAccess::ALL_ACCESS).map_err(to_io) {
            Err(error) if error.raw_os_error() == Some(DOES_NOT_EXIST) => Ok(None),
            opened => opened.map(Some),
        }
    }
}

fn configure(service: &Service) -> windows_service::Result<()> {
    service.set_description("Computes for a volunteer grid while this computer is idle.")?;
    service.set_preshutdown_timeout(STOP_TIME_MAX)?;
    // Windows repeats the last action for every later failure.
    let delay = Duration::from_secs(60);
    service.update_failure_actions(ServiceFailureActions {
        reset_period: ServiceFailureResetPeriod::Never,
        reboot_msg: None,
        command: None,
        actions: Some(vec![ServiceAction { action_type: ServiceActionType::Restart, delay }]),
    })
}

/// Creates the data folder, writable by the service, and its read-only parent.
pub(crate) fn create_folders(Location { settings, data }: &Location) -> io::Result<()> {
    // Owned by the administrators. They and the system have full access, LocalService has `rights`.
    let sddl = |rights| format!("O:BAD:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;{rights};;;LS)");
    // Any user can create files in ProgramData, and could then control the service.
    let root = data.parent().unwrap_or(data);
    acl::secure_folder(root, &sddl("FRFX"))?;
    acl::secure_folder(data, &sddl("FA"))?;
    if settings.starts_with(root) && settings.exists() {
        acl::check_owner(settings)
    } else {
        Ok(())
    }
}

fn to_io(error: windows_service::Error) -> io::Error {
    match error {
        windows_service::Error::Winapi(error) => error,
        other => io::Error::other(other),
    }
}
