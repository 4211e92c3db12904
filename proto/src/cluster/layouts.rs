//! The fields of every type in a message, in the order in which they are encoded.
//!
//! Omitting a field or variant here is a compile error. The names are hashed into the layout
//! digest, so they cannot change; each type's definition documents them.

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::account::quota::{Change, Quota, Reached};
use manyhands_core::account::rank::Rank;
use manyhands_core::api::command::{
    Adjust, Administer, Admit, Allot, Appoint, Cancel, Claim, Command, Delete, Enrol, Expand,
    Expansion, ExpiryMark, Extend, Forget, Merge, Outcome, Pardon, Renew, Renewal, ReplicaReport,
    Report, Request, Retry, ReuseMode, Revoke, SetCode, Signed, Submit, SubmitOptions,
};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::{LinkError, Refusal};
use manyhands_core::api::reply::{
    Assimilated, Claimed, Idle, LeaseGrant, Leased, Renewed, Reply, Reported, Roster,
};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId, VolunteerId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::path::PathError;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::host::lease::Replay;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::{
    AccountAction, AccountError, BlobAccess, ChangeAccount, HostChoice, Isa, Logs, NativeApp,
    NativeOffer, ReaderChange, RestrictionError, RestrictionKeys, SetGroup, Uptime,
};
use manyhands_core::job::ReuseCursor;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{Capabilities, Kind, Misfit};
use manyhands_core::job::result_index::{IndexEntry, IndexResults, ReuseState};
use manyhands_core::job::reuse::CopyResults;
use manyhands_core::job::workflow::DefineWorkflow;
use manyhands_core::schedule::forecast::{Forecast, Wait};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::trust::statement::Proof;
use manyhands_core::unit::replica::{CheckpointRef, Output, OutputError, Usage};

use super::FromLeader;
use super::codec::{Input, Malformed, Wire};

macro_rules! layouts {
    (
        newtypes { $($newtype:ident)* }
        structs { $($struct:ident { $($field:ident),* })* }
        enums { $($enum:ident { $(
            $variant:ident $(($($item:ident),*))? $({ $($member:ident),* })?,
        )* })* }
    ) => {
        /// All layouts as text, which is hashed to check that two coordinators are compatible.
        pub(super) const TEXT: &str = stringify!(
            $($newtype)* $($struct { $($field),* })*
            $($enum { $($variant $(($($item),*))? $({ $($member),* })?,)* })*
        );

        $(impl Wire for $newtype {
            fn put(&self, out: &mut Vec<u8>) {
                self.0.put(out);
            }

            fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
                Wire::take(input).map(Self)
            }
        })*

        $(impl Wire for $struct {
            fn put(&self, out: &mut Vec<u8>) {
                $(self.$field.put(out);)*
            }

            fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
                Ok(Self { $($field: Wire::take(input)?),* })
            }
        })*

        $(const _: () = {
            enum Tag { $($variant),* }

            impl Wire for $enum {
                fn put(&self, out: &mut Vec<u8>) {
                    match self {$(
                        Self::$variant $(($($item),*))? $({ $($member),* })? => {
                            out.push(Tag::$variant as u8);
                            $($($item.put(out);)*)? $($($member.put(out);)*)?
                        }
                    )*}
                }

                fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
                    let tag = u8::take(input)?;
                    $(if tag == Tag::$variant as u8 {
                        $($(let $item = Wire::take(input)?;)*)?
                        $($(let $member = Wire::take(input)?;)*)?
                        return Ok(Self::$variant $(($($item),*))? $({ $($member),* })?);
                    })*
                    Err(Malformed)
                }
            }
        };)*
    };
}

layouts! {
    newtypes { Digest HostId JobId Key Signature Span Timestamp Uptime VolunteerId }
    structs {
        Enrol { key, nickname, block, capabilities, token, copied_from }
        Admit { key, name, token }
        Submit { manifest, digest, submitter, signature, stored_bytes, options }
        SubmitOptions { reuse, sources, optional, temporary, is_read, adopted_seed }
        Expand { job, revision, expansion }
        IndexResults { job, entries, complete }
        IndexEntry { key, unit, inputs }
        ReuseState { scope, has_seed, memory_bytes, results, indexed, from, is_copying,
            adopted_seed, is_outdated }
        Request { host, count, block, outlook }
        Claim { host, block, job, units }
        Renew { host, renewals }
        Renewal { replica, progress_ppm, checkpoint }
        Report { host, reports }
        ReplicaReport { replica, outcome, signed, salt, logs }
        Logs { stderr, stdout }
        Signed { manifest, proof }
        Cancel { job, by }
        Retry { job, by, raised }
        Delete { job, by }
        Pardon { host, reason }
        Forget { key }
        Allot { scientist, changes }
        Appoint { scientist, rank }
        Administer { by, command }
        Extend { submit, source }
        Adjust { job, by, is_held, priority, deadline_ms }
        Leased { leases, manifests, idle, is_served, is_busy }
        Roster { connected, absent }
        Claimed { leased, taken }
        LeaseGrant { replica, deadline_at, hard_deadline_at, resume_from, replay, raised, inputs,
            expected_cpu, allows_tier }
        Invite { token, role, group, uses_left, expires_at }
        Quota { share, jobs_max, units_max, stored_bytes_max }
        UnitId { job, index }
        ReplicaId { unit, number }
        AvailabilityForecast { available_ppm, stretch }
        Replay { until_step, keep_state }
        ReuseCursor { source, next }
        RaisedLimits { memory_bytes, cpu_ms }
        Capabilities { slots, memory_bytes, profiles, isa, os, version, applies_raised_limits,
            supports_confidential, native }
        NativeApp { cores, isa, is_pinned }
        NativeOffer { signers, cores, memory_bytes, isa, has_pinned_level }
        CopyResults { job, from, until, pairs }
        DefineWorkflow { by, stages, name }
        Forecast { left, range, waits }
        SetCode { by, kind, code, invite }
        Merge { by, code }
        ChangeAccount { by, recovery, action }
        SetGroup { host, group }
        BlobAccess { blobs, change }
        RestrictionKeys { hosts, confidential }
        Presence { host, slots, gives_back, cores }
        Proof { signature, path }
        Usage { cpu_ms, wall_ms, memory_bytes_peak, work, steps, ignored_seed, had_enough_memory,
            file_bytes_peak, is_optimised }
        CheckpointRef { digest, step, bytes, state_hash }
        Output { name, digest, bytes, inline }
    }
    enums {
        Command {
            Invite(a), Enrol(a), Admit(a), Submit(a), Extend(a), CopyResults(a), DefineWorkflow(a),
            Discard(a), Adjust(a), Come(a), Go(a), Foresee(a), Request(a), Claim(a), Renew(a),
            Report(a), Expire, Assimilate(a), Cancel(a), Retry(a), Delete(a), MarkExpiry(a, b),
            Repair(a), Pardon(a), Forget(a), Allot(a), Appoint(a), Revoke(a), Pause(a), Roster,
            Administer(a), IndexResults(a), Expand(a), SetCode(a), Merge(a), ChangeAccount(a),
            CompleteMerge(a), Approve(a), SetGroup(a), SetBlobAccess(a), SetUptime(a),
        }
        AccountAction { SetCode { kind, code, invite }, Merge(a), Remove(a), Undo(a), }
        ReaderChange { Add(a), DropBefore(a), }
        HostChoice { Any, Group(a), }
        ReuseMode { Job, Units, Fresh, }
        Expansion { Job(a), Empty, Failed(a), }
        ExpiryMark { Fetched(a), Announced(a), }
        Outcome {
            Success { outputs, usage }, AppError { error, message, usage }, HostError { message },
            Aborted, Returned, Replayed { state_hash, state },
        }
        Revoke { Invite(a), Scientist(a), Host { host, reason }, }
        Reply {
            Refused(a), Invited, Enrolled { host, volunteer }, Admitted, Submitted { job, is_new },
            Noted, WorkflowDefined(a), Foreseen(a), Leased(a), Claimed(a), Renewed(a), Reported(a),
            Expired { leases }, Assimilated(a), Cancelling { is_new }, Retrying { units }, Adjusted,
            Copied, Deleted, Pardoned, Forgotten { host, is_new }, Allotted(a), Appointed, Revoked,
            Roster(a),
        }
        Idle {
            LeasesFull { held }, Served, Paused, NoJobs, Held, NothingFits(a), OnProbation, TooLong,
            Backoff, NothingLeft, StorageFull, Bounded, NotAllSeen,
        }
        Renewed { Until(a), Lost(a), }
        Reported { Accepted, Duplicate, Refused(a), }
        Assimilated { Done, AlreadyDone, NotValidated(a), }
        Effect {
            WorkReady { job, count }, Turn { host }, Refill { host }, Assimilate { units },
            Abort { host, replicas }, CallBack { host, replicas }, Dismiss { host },
            Suspended { host, until }, JobChanged { job }, JobEnded { job }, ExpireAt(a),
            AccessChanged { key },
        }
        Refusal {
            UnknownHost(a), UnknownJob(a), Deleted(a), NotEnded(a), Ended(a),
            StillCopying { job, from }, NotAudited(a), UnknownSource(a),
            SourceUnits { job, assumed, units_total }, DependentReuse, Needed { job, by },
            UnknownUnit { unit, units_total }, UnknownLease(a), WrongHost { replica, host },
            LeaseExpired(a), ReportedDifferently(a), NoReplay(a), OtherState(a), NotAsSealed(a),
            NotSelfChosen(a), NoStanding { host, job }, Misfit { job, misfit },
            OtherManifest { replica, manifest }, HostSuspended { host, invalid, rest },
            HostRevoked { host, reason }, HostForgotten(a), NeverEnrolled(a), NotSuspended(a),
            BatchSize { what, count, max }, Text { field, max },
            OutOfBounds { field, value, min, max }, Output { replica, name, error },
            OutputTwice { replica, name }, NoCheckpoints { replica, kind }, InviteNeeded,
            UnknownInvite, InviteExpired, InviteUsedUp, InviteForOther(a), NotAdmitted(a),
            NotSubmitter(a), TooFewVolunteers { needed, present, volunteers }, UnknownScientist(a),
            Reached(a), TooManyJobs { max }, Link(a), AccountBanned { host, banned }, Account(a),
            Restriction(a),
        }
        AccountError {
            Managed, NeedsRecoveryCode, NeedsOtherRecoveryCode, ForeignHost(a), NothingToUndo(a),
            AwaitsApproval(a), NeedsNoApproval(a), Removed { host, left },
        }
        RestrictionError {
            SourceInGroup { job, group }, SourceConfidential(a), Reuse(a), MixedStages,
            SmallGroup { group, needed, present },
        }
        LinkError { UnknownCode, Expired, Blocked, Full, TooFast, SameAccount, InDispute, }
        CodeKind { Link, Recovery, }
        Role { Host { volunteer }, Scientist, }
        Change { Share(a), JobsMax(a), UnitsMax(a), StoredBytesMax(a), }
        // The quota that was reached.
        Reached {
            Jobs { name, open, max }, Stored { name, held, max, needed },
            Stages { name, stages, open, max },
        }
        Rank { Look, Operate, Own, }
        AddressBlock { V4(a), V6(a), }
        PathError { Length { bytes }, Unsafe { path }, }
        Kind { Command, Step, Native(a), }
        Isa { X86_64, Aarch64, }
        Misfit {
            Memory { needed_bytes, offered_bytes }, Profile { needed }, RaisedLimits, Browser,
            Group, Confidential, Undisclosed, Native, Signer, Isa, CpuLevel,
            Cores { needed, offered },
        }
        Wait {
            Held(a), Reusing(a), Source(a), Paused, NoHost, Misfit(a),
            Volunteers { needed, joined }, SharedNetwork { volunteers, parties },
            HostErrors { failing, host, message }, Newcomer { joined }, Units { begun, max },
            Stored { held, max }, Away { able, resting, away }, Copying,
            Group { group, hosts, needed, joined }, DiskFull(a), UploadQuota(a), DataLimit(a),
        }
        OutputError { Name(a), Inline { bytes }, Digest, }
        FromLeader { Reply(a), Failed, Effects(a), Came(a), Went(a), Paused(a), Revoked, }
    }
}
