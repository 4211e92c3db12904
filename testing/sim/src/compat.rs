//! Maps old public names to the current ones, and does nothing else. The simulator does not use it.

use manyhands_core::base::id::{HostId, ReplicaId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::store::memory::MemoryStore;

use crate::calendar::{Calendar, Calendars};
use crate::checker::{CheckError, Checker};
pub use crate::coordinator::Status as Life;
use crate::coordinator::{Coordinator, Fault, Outgoing, Status};
pub use crate::host::{CompletedUnits as Known, Context as Around, Forecasts as Habits};
use crate::host::{Context, Host};
use crate::interval::Mean;
pub use crate::message::CloseReason as Ending;
use crate::message::Downlink;
use crate::network::Network;
use crate::random::SimRng;
use crate::report::Report;
pub use crate::ring::UnitRecord as Pact;
use crate::ring::{Ring, Rings, UnitRecord};
use crate::scenario::WorkBuffer;
pub use crate::scenario::{DisputeResponse as Asked, WorkBuffer as Stores};
use crate::timeline::Timeline;
use crate::uptime::{UptimeInterval, UptimeLog};
use crate::workload::Variant;
pub use crate::workload::{
    checkpoint_result as resumed, replay_state as replayed, result_variant as said,
};
use crate::world::World;
pub use crate::zoo::Selection as Part;

pub mod agenda {
    pub use crate::event::{EventQueue as Agenda, *};
}

pub mod attendance {
    pub use crate::uptime::{UptimeInterval as Stay, UptimeLog as Attendance};
}

pub mod chance {
    pub use crate::random::{SimRng as Chance, *};
}

pub mod check {
    pub use crate::checker::{CheckError as Broken, Checker, check_alarm as alarm};
}

pub mod hours {
    pub use crate::calendar::*;
}

pub mod seldom {
    pub use crate::intermittent::{IntermittentError as SeldomError, *};
}

/// The former queue of waiting hosts.
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Line(());

/// The former poll timers of waiting hosts.
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Looks(());

/// Each entry `Type: old => new(parameters) -> Return;` defines the deprecated method `old`, which
/// calls `new`.
macro_rules! renamed_methods {
    ($($owner:ty: $old:ident => $new:ident($($arg:ident: $kind:ty),*) $(-> $result:ty)?;)*) => {$(
        impl $owner {
            #[deprecated(note = "this method was renamed")]
            #[doc(hidden)]
            pub fn $old($($arg: $kind),*) $(-> $result)? {
                Self::$new($($arg),*)
            }
        }
    )*};
}

renamed_methods! {
    Calendars: forget => remove(self: &mut Self, host: u32);
    Calendars: put => insert(self: &mut Self, host: u32, calendar: Calendar);
    Checker: look => check_if_due(self: &mut Self, store: &MemoryStore, commands: u64)
        -> Result<(), CheckError>;
    Checker: look_now => check_now(self: &mut Self, store: &MemoryStore) -> Result<(), CheckError>;
    Coordinator: die => crash(self: &mut Self);
    Coordinator: doom => crash_after_next_commit(self: &mut Self);
    Coordinator: life => status(self: &Self) -> Status;
    Coordinator: look => poll(self: &mut Self, index: u32, now: Timestamp) -> Result<(), Fault>;
    Coordinator: place => host_index(self: &Self, host: HostId) -> Option<u32>;
    Coordinator: ring => on_alarm(self: &mut Self, now: Timestamp) -> Result<(), Fault>;
    Coordinator: take_out => take_outgoing(self: &mut Self) -> Vec<Outgoing>;
    Host: begun => unfinished_run_time(self: &Self) -> Span;
    Host: calm => stop_faults(self: &mut Self, cx: &mut Context<'_>);
    Host: hear => receive(self: &mut Self, message: Downlink, cx: &mut Context<'_>);
    Host: is_awaited => take_wakeup(self: &mut Self, now: Timestamp) -> bool;
    Host: take_turn => run_due_work(self: &mut Self, cx: &mut Context<'_>);
    Mean: of => from_samples(runs: &[f64]) -> Self;
    Network: calm => stop_faults(self: &mut Self);
    Report: copies => replicas_per_unit(self: &Self) -> f64;
    Ring: forget => clear_at_risk(self: &mut Self, host: u32);
    Ring: holds => on_lease(self: &mut Self, unit: UnitId);
    Ring: late_answers => take_late_results(self: &mut Self, host: u32)
        -> Vec<(ReplicaId, Variant)>;
    Ring: lied => on_first_lie(self: &mut Self, unit: UnitId, host: u32);
    Ring: lost => on_lease_lost(self: &mut Self, unit: UnitId, host: u32);
    Ring: pact => record(self: &mut Self, unit: UnitId) -> &mut UnitRecord;
    Rings: of => get_mut(self: &mut Self, population: usize, host: u32) -> Option<&mut Ring>;
    WorkBuffer: wanted => request_size(self: Self, slots: u16, held: usize, unit_time: Span) -> u16;
    SimRng: wait => exponential(self: &mut Self, mean: Span) -> Span;
    UptimeLog: keep => enable(self: &mut Self);
    UptimeLog: stays => intervals(self: &Self) -> impl Iterator<Item = UptimeInterval>;
    World<'_>: attendance => uptime(self: &Self) -> &UptimeLog;
    World<'_>: keep_attendance => record_uptime(self: &mut Self);
    World<'_>: units_begun => units_started(self: &Self) -> u64;
}

impl<At: Ord + Copy, Event> Timeline<At, Event> {
    #[doc(hidden)]
    pub fn put(&mut self, at: At, event: Event) {
        self.schedule(at, event);
    }
}
