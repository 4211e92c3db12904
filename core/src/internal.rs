//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It has the [`access`] table, and gives the usual terms to released names that cannot be changed.

pub mod access;
mod constants;
mod engine;
pub mod inspect;
mod membership;
mod native;
pub mod notices;
mod replicates;
mod results;
mod retention;
mod rows;
mod store;
pub mod tier;
mod worker;

// Types and functions.

pub use self::replicates::Replicate;
pub use self::worker::DECLINED;
pub use crate::account::quota::Reached as ExceededQuota;
pub use crate::account::rank::Rank as AdminRole;
pub use crate::api::account_change::{
    AccountAction, AccountError, ChangeAccount, RECOVERY_CODE_KEY,
};
pub use crate::api::blob_access::{BlobAccess, ReaderChange};
pub use crate::api::command::Allot as SetQuota;
pub use crate::api::offers::Miss as UnmetRequest;
pub use crate::api::reply::Roster as HostList;
pub use crate::base::group::{HostGroup, InvalidGroup, SetGroup};
pub use crate::base::natural::natural_cmp;
pub use crate::base::path::at_home as expand_home;
pub use crate::base::steady_clock::SteadyClock;
pub use crate::base::uptime::Uptime;
pub use crate::host::Standing as TrustRecord;
pub use crate::host::membership::{Admission, FirstCode, Membership, PendingChange, UNDO_PERIOD};
pub use crate::job::native::{
    CORES_MAX, IMAGE_BYTES_MAX, Isa, NATIVE_PROFILE, NativeApp, NativeOffer, SIGNERS_MAX,
};
pub use crate::job::restrictions::{HostChoice, RestrictionError, RestrictionKeys, Restrictions};
pub use crate::job::withdrawal::Withdrawals;
pub use crate::store::Voucher as Contributor;
pub use crate::trust::Reached as AchievedBound;
pub use crate::trust::job_stats::Test as CheckKind;
pub use crate::unit::dispute::UnderWay as ActiveDispute;
pub use crate::unit::logs::{LOG_TAIL_BYTES, Logs};
pub use crate::worker::cores::CoreTable;
pub use crate::worker::cpu_limit::CpuLimit;
pub use crate::worker::governor::sensor_text::{SensorTextError, parse_sensor_text};
pub use crate::worker::memory_limit::{Eviction, MemoryLimit, MemoryPeaks, SlotUse};
pub use crate::worker::preemption::{Interruptions, SLICE_MIN, TimeUsed, time_slice};

// Variants with fields. An alias works in patterns too.

pub use crate::api::command::Command::Allot as SetQuotaCommand;
pub use crate::api::command::Command::Come as ConnectCommand;
pub use crate::api::command::Command::Foresee as ForecastCommand;
pub use crate::api::command::Command::Go as DisconnectCommand;
pub use crate::api::effect::Effect::CallBack as RecallEffect;
pub use crate::api::effect::Effect::Dismiss as CloseStreamEffect;
pub use crate::api::effect::Effect::Turn as PromptEffect;
pub use crate::api::refusal::Refusal::Misfit as RequirementNotMet;
pub use crate::api::refusal::Refusal::NoStanding as HostNotTrusted;
pub use crate::api::refusal::Refusal::NotAsSealed as CommitmentMismatch;
pub use crate::api::refusal::Refusal::NotSelfChosen as SelfAssignmentDisabled;
pub use crate::api::refusal::Refusal::OtherState as StateMismatch;
pub use crate::api::refusal::Refusal::Reached as QuotaExceeded;
pub use crate::api::reply::Reply::Foreseen as ForecastReply;
pub use crate::api::reply::Reply::Roster as HostListReply;
#[cfg_attr(not(test), expect(deprecated, reason = "only the deprecated module uses it"))]
pub(crate) use crate::peer::gossip::Event::Heard as GossipReceived;
#[cfg_attr(not(test), expect(deprecated, reason = "only the deprecated module uses it"))]
pub(crate) use crate::peer::gossip::Message::Tell as NewsMessage;
pub use crate::peer::table::Provenance::Told as FromAnnouncement;
pub use crate::query::Answer::Acts as AuditLogAnswer;
pub use crate::query::Answer::Kept as DataExportAnswer;
pub use crate::query::Query::Acts as AuditLogQuery;
pub use crate::query::Query::Kept as DataExportQuery;
pub use crate::schedule::forecast::Wait::Away as WaitForHosts;
pub use crate::schedule::forecast::Wait::Newcomer as WaitForVolunteer;
pub use crate::store::Write::KeepAct as AppendAuditLog;
pub use crate::store::Write::PutPart as PutHostJobStats;
pub use crate::store::Write::Vouch as RecordVote;
pub use crate::swarm::Effect::Tell as SendMessage;
pub use crate::swarm::Event::Heard as MessageReceived;
pub use crate::trust::dispute::Opinion::Settled as LeadReached;
pub(crate) use crate::unit::transition::Transition::WantsByTurn as NeedsAuditor;
pub use crate::worker::protocol::Change::Settled as LeaseRemoved;
pub use crate::worker::protocol::Inbound::CallBack as InboundRecall;
pub use crate::worker::protocol::RunEvent::Took as RunDuration;
pub use crate::worker::protocol::Task::Resupply as ReuploadTask;
