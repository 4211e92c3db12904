//! The worker as a service of systemd or launchd.
//!
//! `systemd` and `launchd` describe the files and commands, `select` chooses between them, and
//! `install` and `uninstall` write the files and run the commands.

mod definition;
mod files;
mod install;
mod launchd;
mod select;
mod systemd;
mod uninstall;
