//! Restricts file access to the allowed folders with Landlock. On newer kernels, it also blocks
//! TCP, abstract sockets and signals to other processes, which seccomp blocks everywhere.

use std::io;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, Access, AccessFs, AccessNet, CompatLevel, Compatible, LandlockStatus, PathBeneath, PathFd,
    Ruleset, RulesetAttr, RulesetCreated, RulesetCreatedAttr, RulesetStatus, Scope, make_bitflags,
};

use crate::isolation::{AllowedPaths, IsolationLayer};

/// Requests every restriction of this ABI. An older kernel enforces the subset that it supports.
const NEWEST_ABI: ABI = ABI::V10;

const NAME: &str = "files";

/// Only the `programs` may be executed.
pub(super) fn apply(allowed: &AllowedPaths, programs: &[&Path]) -> io::Result<IsolationLayer> {
    let read = make_bitflags!(AccessFs::{ReadFile | ReadDir});
    // This excludes creating links, folders, devices and pipes, and executing files.
    let write = read | make_bitflags!(AccessFs::{WriteFile | Truncate | MakeReg | RemoveFile});
    let mut rules = deny_all().map_err(io::Error::other)?;
    let programs: Vec<PathBuf> = programs.iter().map(PathBuf::from).collect();
    let execute = make_bitflags!(AccessFs::{ReadFile | Execute});
    for (folders, access) in
        [(&allowed.readable, read), (&allowed.writable, write), (&programs, execute)]
    {
        for folder in folders {
            let folder = PathFd::new(folder).map_err(io::Error::other)?;
            rules = rules.add_rule(PathBeneath::new(folder, access)).map_err(io::Error::other)?;
        }
    }
    let restriction = rules.restrict_self().map_err(io::Error::other)?;
    let active =
        |detail: &str| IsolationLayer::active(NAME, format!("restricted by Landlock ({detail})"));
    Ok(match (restriction.ruleset, restriction.landlock) {
        (RulesetStatus::NotEnforced, LandlockStatus::NotEnabled) => missing("disabled"),
        (RulesetStatus::NotEnforced, _) => missing("not supported by this kernel"),
        (_, LandlockStatus::Available { effective_abi, .. }) => {
            active(&format!("ABI {}", effective_abi as i32))
        }
        (_, status) => active(&format!("{status:?}")),
    })
}

fn deny_all() -> Result<RulesetCreated, landlock::RulesetError> {
    Ruleset::default()
        .set_compatibility(CompatLevel::BestEffort)
        .handle_access(AccessFs::from_all(NEWEST_ABI))?
        .handle_access(AccessNet::from_all(NEWEST_ABI))?
        .scope(Scope::from_all(NEWEST_ABI))?
        .create()
}

fn missing(cause: &str) -> IsolationLayer {
    let risk = "a program that escapes the sandbox could read and write this user's files";
    IsolationLayer::missing(NAME, format!("Landlock is {cause}, so {risk}"))
}
