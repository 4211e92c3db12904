//! This file only maps the method names of earlier releases to the current ones.

use std::collections::BTreeSet;

use rand_core::Rng;

use crate::api::poll_backoff::PollBackoff;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::credit::MicroCredits;
use crate::credit::ledger::Account;
use crate::host::Host;
use crate::host::availability::AvailabilityForecast;
use crate::job::Job;
use crate::job::manifest::Manifest;
use crate::peer::table::{Heard, PeerInfo, Rejection, Source, Table};
use crate::peer::{
    Candidates, CoordinatorLocator, Coordinators, CoordinatorsError, DialTarget, PeerAddress,
    PeerExchange, Reach, SignedCoordinators, SignedRecord,
};
use crate::schedule::estimate::Estimates;
use crate::schedule::forecast::Wait;
use crate::schedule::host_tracker::{Capacity, HostTracker, PendingReplica, Presence};
use crate::schedule::locality::Locality;
use crate::schedule::share::{QueuePosition, Shares};
use crate::trust::bisect::{Bisection, Finding, Moment};
use crate::trust::job_stats::{HostJobStats, Test};
use crate::trust::statement::Path;
use crate::unit::WorkUnit;
use crate::unit::dispute::{Question, UnderWay};
use crate::unit::party::Party;
use crate::unit::replica::{Replica, Usage};
use crate::unit::validate::Rule;
use crate::worker::availability::Availability;
use crate::worker::governor::hours::LocalTime;
use crate::worker::governor::reading::{Fact, Gauge, Readings};
use crate::worker::governor::rule::{self, Watch};
use crate::worker::governor::{ControlCommand, Governor};
use crate::worker::search_schedule::SearchSchedule;
use crate::worker::self_assign::Choosing;

/// Defines each old method as a hidden call of the new one.
macro_rules! renamed {
    ($($on:ident::$old:ident($me:ty $(, $arg:ident: $ty:ty)*) $(-> $out:ty)? => $new:ident;)*) => {
        $(#[doc(hidden)] impl $on {
            pub fn $old(self: $me $(, $arg: $ty)*) $(-> $out)? { self.$new($($arg),*) }
        })*
    };
}

renamed! {
    Table::hear(&mut Self, record: SignedRecord, source: Source, link: Reach, now: Timestamp)
        -> Result<Heard, Rejection> => insert_record;
    Table::sight(&mut Self, key: Key, address: PeerAddress, now: Timestamp)
        -> Result<(), Rejection> => insert_announcement;
    Table::acquaintances(&Self) -> impl Iterator<Item = PeerInfo> => peers;
    Coordinators::hear(&mut Self, record: SignedCoordinators, now: Timestamp)
        -> Result<bool, CoordinatorsError> => insert_record;
    Coordinators::believed(&Self, now: Timestamp) -> BTreeSet<Key> => trusted_keys;
    CoordinatorLocator::hear(&mut Self, record: SignedCoordinators, from: &Key, now: Timestamp)
        -> Result<bool, CoordinatorsError> => insert_record;
    CoordinatorLocator::wanted(&Self) -> (Key, u64) => record_query;
    CoordinatorLocator::answered(&mut Self, target: DialTarget) => mark_connected;
    CoordinatorLocator::places(&Self) -> Vec<DialTarget> => dial_targets;
    PeerExchange::ask(&mut Self) => record_request;
    PeerExchange::answered(&mut Self) -> bool => accept_response;
    PeerExchange::may_tell(&Self, now: Timestamp) -> bool => may_respond;
    PeerExchange::told(&mut Self, now: Timestamp) => record_response_sent;
    Candidates::known(&mut Self, key: Key) => add_trusted;
    Candidates::told(&mut Self, key: Key, referrer: Key) => add_referral;
    Governor::wish(&mut Self, command: ControlCommand, at: Span) => set_command;
    Governor::wished(&Self, uptime: Span) -> ControlCommand => command;
    Governor::blind(&Self) -> Vec<String> => inactive_rules;
    Governor::sensed(&Self) -> Vec<(String, Option<String>)> => sensor_values;
    Readings::show(&mut Self, gauge: Gauge, value: i64) => set_gauge;
    Readings::state(&mut Self, fact: Fact, holds: bool) => set_fact;
    Watch::look(&mut Self, at: Span, now: LocalTime, r: &Readings) => evaluate;
    Watch::blind(&Self) -> impl Iterator<Item = &rule::Rule> => inactive_rules;
    Availability::outlook(&Self) -> AvailabilityForecast => forecast;
    SearchSchedule::looked(&mut Self, now: Timestamp, rng: &mut impl Rng) => record_search;
    SearchSchedule::heeds(&mut Self, now: Timestamp) -> bool => accept_hint;
    Choosing::begins_anew(&mut Self) => reset;
    Choosing::room(Self, idle: usize, chosen: usize) -> usize => capacity;
    Choosing::found(&mut Self, units: usize, limit: usize) => record_search;
    WorkUnit::voices(&Self) -> impl Iterator<Item = &Replica> => voters;
    WorkUnit::copies(&Self) -> impl Iterator<Item = &Replica> => attempts;
    WorkUnit::believed(&Self) -> Option<HostId> => attributed_host;
    Rule::voices_min(&Self, unit: &WorkUnit) -> usize => votes_min;
    Party::is_one_with(Self, other: Self) -> bool => is_same_party;
    Question::word(&Self) -> Option<Moment> => response;
    UnderWay::words(&Self) -> Vec<Option<Moment>> => responses;
    Job::is_taken_back(&Self) -> bool => is_cancelled;
    Manifest::stands_for(&Self, pattern: &str, path: &str) -> bool => pattern_matches;
    Host::has_standing(&Self, probation: u32) -> bool => is_trusted;
    AvailabilityForecast::is_news_after(&Self, earlier: &Self) -> bool => differs_from;
    HostJobStats::alone(&Self) -> u32 => unsampled;
    Test::is_at_once(Self) -> bool => is_immediate;
    Bisection::told(&mut Self, pair: [Option<Moment>; 2]) -> Option<[Finding; 2]>
        => record_responses;
    Path::at(&Self) -> u16 => index;
    Path::beside(&Self) -> &[Digest] => siblings;
    Account::standing(&Self) -> MicroCredits => balance;
    Estimates::note(&mut Self, job: &Job, index: u32, host: HostId, usage: Usage) => record;
    Estimates::of(&Self, job: JobId, index: u32, host: HostId) -> Option<Span> => run_time;
    Estimates::knows(&Self, job: JobId, index: u32) -> bool => has_samples_near;
    Estimates::answers(&Self, job: JobId) -> u32 => sample_count;
    HostTracker::comes(&mut Self, presence: Presence, now: Timestamp) => connect;
    HostTracker::goes(&mut Self, host: HostId, now: Timestamp) => disconnect;
    HostTracker::leased(&mut Self, host: &Host, replica: ReplicaId, run: Span, now: Timestamp)
        => add_lease;
    HostTracker::lacks(&mut Self, host: &Host, slots: usize, now: Timestamp) -> bool
        => set_idle_slots;
    HostTracker::serve(&mut Self, host: HostId, threshold: Span) => set_refill_threshold;
    HostTracker::keep(&mut Self, host: &Host, now: Timestamp) -> bool => sync_leases;
    HostTracker::is_resting(&Self, host: HostId) -> bool => is_paused;
    HostTracker::looks_at(&Self) -> Option<Timestamp> => rebalance_at;
    HostTracker::look_soon(&mut Self, now: Timestamp) -> Timestamp => schedule_rebalance;
    HostTracker::looked(&mut Self, has_moved_work: bool, now: Timestamp) => finish_rebalance;
    HostTracker::in_store(&Self, now: Timestamp) -> Vec<PendingReplica> => recallable;
    HostTracker::called(&mut Self, host: HostId, now: Timestamp) => record_recall;
    HostTracker::left(&Self, host: HostId, replica: ReplicaId, now: Timestamp) -> Option<Span>
        => time_left;
    Locality::note(&mut Self, host: HostId, job: JobId, file: u32) => record_file;
    Locality::note_successor(&mut Self, host: HostId, unit: UnitId) => record_successor;
    Locality::note_next(&mut Self, job: JobId, file: u32, nth: u32) => advance_cursor;
    Wait::is_for_good(&Self) -> bool => needs_new_host;
    PollBackoff::ends(&mut Self) => reset;
    PollBackoff::missed(&mut Self) -> Option<Span> => next_delay;
}

#[doc(hidden)]
impl HostTracker {
    pub fn room(&self, host: &Host) -> (usize, usize, Span) {
        let Capacity { slots, free_slots, queued } = self.capacity(host);
        (slots, free_slots, queued)
    }
}

#[doc(hidden)]
impl<P: Ord + Clone> Shares<P> {
    pub fn weigh(&mut self, project: &P, share: u32) {
        self.set_share(project, share);
    }

    pub fn look(&mut self, active: &BTreeSet<P>) {
        self.set_active(active);
    }

    pub fn place(&self, project: &P) -> Option<QueuePosition> {
        self.position(project)
    }
}

#[doc(hidden)]
impl Wait {
    pub fn of_paused(job: &Job) -> Option<Self> {
        Self::for_paused_job(job)
    }
}
