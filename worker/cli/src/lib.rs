//! The volunteer's commands: `manyhands worker`, `top` and `update`, the services and the tray.

mod add;
mod consent;
mod context;
mod control_command;
mod doctor;
mod erase;
mod export;
mod failure;
mod install;
mod join;
mod leave;
mod page;
mod peers;
mod personal_data;
mod project_set;
mod projects;
mod remote;
mod running;
mod selector;
#[cfg(unix)]
mod service;
mod settings;
mod site;
mod slot;
mod status_log;
mod top;
mod update;
#[cfg(windows)]
mod windows;
mod worker;

pub use self::context::Context;
pub use self::peers::Peers;
pub use self::slot::Slot;
pub use self::top::Top;
pub use self::update::command::Update;
pub use self::worker::Worker;
