//! The running coordinator: startup, shutdown and network services.

mod error;
mod middleware;
mod monitor;
mod open_files;
mod rpc;
mod server;
pub(crate) mod site;
mod startup;

pub use error::RunError;
pub use server::Coordinator;
pub use site::JobReader;
pub use startup::run;
