//! The agent: the worker's main task, which connects the coordinator links, spools and slots.
//!
//! It is a single task that owns all its state, so it needs no locks. `state` defines [`Agent`],
//! and `event_loop` runs it.

mod compiler;
mod connection;
mod credit;
mod drain;
mod enforce;
mod event_loop;
mod eviction;
mod failure;
mod fault;
mod governor;
mod headline;
mod inputs;
mod job;
mod machine;
mod member;
mod membership;
mod memory;
mod outputs;
mod pilot;
mod pool;
mod project;
mod recovery;
mod remote;
mod remote_consent;
mod requests;
mod resources;
mod run_spec;
mod runs;
mod science;
mod sharing;
mod site;
mod slot_commands;
mod snapshot;
mod source;
mod stack;
mod state;
mod status;
mod tasks;
mod throttle;
mod tier;

pub use self::event_loop::Stop;
pub(crate) use self::job::NativeAllowance;
pub(crate) use self::machine::{Machine, MachineParts};
pub(crate) use self::slot_commands::SlotCommands;
pub(crate) use self::state::{Agent, NativeAllowances};
