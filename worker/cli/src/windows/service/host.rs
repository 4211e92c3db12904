//! The service's process: reports to the service control manager, and supervises the worker.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;

use clap::Args;
use manyhands_console::failure::Failure;
use tokio::runtime::Handle;
use tokio::sync::Notify;
use windows_service::service::{
    ServiceControl, ServiceControlAccept, ServiceExitCode, ServiceState, ServiceStatus, ServiceType,
};
use windows_service::service_control_handler::{self, ServiceControlHandlerResult};
use windows_service::{define_windows_service, service_dispatcher};

use super::NAME;
use crate::settings::Location;
use crate::windows::supervisor::{STOP_TIME_MAX, Supervisor};

/// Run as a Windows service
#[derive(Debug, Args)]
pub(crate) struct Host {
    /// The settings file
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// The data folder
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
}

/// Windows calls the service's entry point on its own thread, without a context.
static CONTEXT: OnceLock<(Handle, Location)> = OnceLock::new();
static STOP: Notify = Notify::const_new();

define_windows_service!(entry_point, service_main);

impl Host {
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let location = Location { settings: self.config, data: self.data };
        CONTEXT.get_or_init(|| (Handle::current(), location));
        match tokio::task::spawn_blocking(|| service_dispatcher::start(NAME, entry_point)).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(Failure::bad_input("this command only runs as a service")
                .hint("install the service with `manyhands worker install --system`")),
        }
    }
}

fn service_main(_arguments: Vec<OsString>) {
    if let Some(Err(error)) = CONTEXT.get().map(|(runtime, it)| runtime.block_on(serve(it))) {
        tracing::error!(%error, "cannot report the service's status to Windows");
    }
}

async fn serve(location: &Location) -> windows_service::Result<()> {
    let manager = service_control_handler::register(NAME, |control| match control {
        // During pre-shutdown, the network is still up and other processes are not yet killed.
        ServiceControl::Stop | ServiceControl::Preshutdown => {
            STOP.notify_one();
            ServiceControlHandlerResult::NoError
        }
        ServiceControl::Interrogate => ServiceControlHandlerResult::NoError,
        _ => ServiceControlHandlerResult::NotImplemented,
    })?;
    let report = |state| manager.set_service_status(status(state));
    // The administrator consented by installing the service.
    let mut worker = Supervisor::start(location, &["--yes"]);
    report(ServiceState::Running)?;
    tokio::select! {
        () = STOP.notified() => {}
        () = worker.finished() => {}
    }
    let reported = report(ServiceState::StopPending);
    worker.stop().await;
    reported.and_then(|()| report(ServiceState::Stopped))
}

fn status(state: ServiceState) -> ServiceStatus {
    let stops = ServiceControlAccept::STOP | ServiceControlAccept::PRESHUTDOWN;
    let is_running = state == ServiceState::Running;
    ServiceStatus {
        service_type: ServiceType::OWN_PROCESS,
        current_state: state,
        controls_accepted: if is_running { stops } else { ServiceControlAccept::empty() },
        exit_code: ServiceExitCode::NO_ERROR,
        checkpoint: u32::from(state == ServiceState::StopPending),
        wait_hint: if state == ServiceState::StopPending { STOP_TIME_MAX } else { Duration::ZERO },
        process_id: None,
    }
}
