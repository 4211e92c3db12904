//! The limits of the core. A value that exceeds a limit is refused, never truncated.

use crate::base::time::Span;

/// The maximum number of work units of one job.
pub const UNITS_MAX: u32 = 10_000_000;
/// The longest name of a job, app, axis, host, volunteer or scientist.
pub const NAME_BYTES_MAX: usize = 128;
/// The longest description of a job.
pub const DESCRIPTION_BYTES_MAX: usize = 4_096;
/// The longest path of an input or output.
pub const PATH_BYTES_MAX: usize = 255;
/// The maximum number of arguments of a unit.
pub const ARGS_MAX: usize = 256;
/// The longest argument as it is written in the manifest.
pub const ARG_BYTES_MAX: usize = 4_096;
/// The maximum number of axes of a job's grid.
pub const AXES_MAX: usize = 8;
/// The longest value on an axis.
pub const AXIS_VALUE_BYTES_MAX: usize = 1_024;
/// The maximum number of explicitly listed values of one axis (a range may have more).
pub const AXIS_VALUES_MAX: usize = 100_000;
/// The maximum number of columns of a table. Rows are limited only by the number of units and the
/// manifest's size.
pub const COLUMNS_MAX: usize = 256;
/// The maximum number of environment variables of a job.
pub const ENV_MAX: usize = 256;
/// The maximum number of inputs of a unit.
pub const INPUTS_MAX: usize = 20_000;
/// The maximum number of dependencies (inputs from other units) that a manifest declares.
pub const DEPENDENCIES_MAX: usize = 1_000;
/// The maximum number of inputs that all units of a job together take from other units.
pub const EDGES_MAX: u64 = 100_000_000;
/// The maximum number of pairs of a unit and its predecessor that a manifest lists explicitly.
pub const LISTED_EDGES_MAX: usize = 1_000_000;
/// The maximum number of values that a job's dependencies compare, to match units by parameters.
pub const JOINED_VALUES_MAX: usize = 20_000_000;
/// The maximum total size of the outputs from which one stage takes the values of an axis.
pub const FAN_OUT_BYTES_MAX: u64 = 64 * 1_024 * 1_024;
/// The maximum number of stages of a workflow.
pub const STAGES_MAX: usize = 100;
/// The maximum number of patterns of temporary outputs of a stage.
pub const TEMPORARY_MAX: usize = 64;
/// The maximum number of jobs that read one job, and of workflows that contain it.
pub const READERS_MAX: usize = 10_000;
/// The maximum number of private inputs of a unit.
pub const PRIVATE_INPUTS_MAX: usize = 64;
/// The maximum number of outputs of a unit, standard output included.
pub const OUTPUTS_MAX: usize = 1_000;
/// The largest output that is sent and stored inline; larger outputs are blobs.
pub const INLINE_BYTES_MAX: usize = 16 * 1_024;
/// The maximum total size of a report's inline outputs.
pub const INLINE_BYTES_SUM_MAX: usize = 16 * INLINE_BYTES_MAX;
/// The longest reason for a pardon.
pub const REASON_BYTES_MAX: usize = 512;
/// The longest message of an app error or host error.
pub const MESSAGE_BYTES_MAX: usize = 4_096;

/// The largest quorum.
pub const QUORUM_MAX: u8 = 16;
/// The maximum number of replicas of one unit, failed ones included.
pub const REPLICAS_MAX: u8 = 64;
/// The largest module.
pub const MODULE_BYTES_MAX: u64 = 256 * 1_024 * 1_024;
/// The maximum memory of a unit: the whole 32-bit address space.
pub const MEMORY_BYTES_MAX: u64 = 4 * 1_024 * 1_024 * 1_024;
/// The memory that compilation needs per byte of a module.
pub const COMPILE_BYTES_PER_BYTE: u64 = 28;
#[doc(hidden)]
pub use {COMPILE_BYTES_PER_BYTE as COMPILE_BYTES_A_BYTE, JOB_STATS_BATCH as PARTS_BATCH};
/// The largest checkpoint: the full memory plus metadata.
pub const CHECKPOINT_BYTES_MAX: u64 = MEMORY_BYTES_MAX + 16 * 1_024 * 1_024;
/// The maximum total size of a unit's outputs.
pub const OUTPUT_BYTES_MAX: u64 = 4 * 1_024 * 1_024 * 1_024;
/// The maximum size of a unit's log.
pub const LOG_BYTES_MAX: u64 = 16 * 1_024 * 1_024;
/// The shortest lease: shorter ones would expire between two heartbeats.
pub const LEASE_MS_MIN: Span = Span::seconds(10);
/// The longest time from lease to report.
pub const DEADLINE_MS_MAX: Span = Span::hours(365 * 24);

/// The maximum number of steps in one run; even the shortest steps would take years to reach it.
pub const STEPS_MAX: u64 = 1 << 48;
/// Replica numbers from this value on identify the questions of a dispute.
pub const QUESTIONS_FROM: u16 = 1 << 15;
/// The maximum number of successive disputes about one unit; after that, full replicas settle it.
pub const DISPUTES_MAX: usize = 4;
/// The maximum number of judges asked in one dispute, including those that do not respond.
pub const JUDGES_MAX: usize = 64;
/// The maximum number of unsuccessful draws of judges, with backoff; after that, full replicas
/// settle the unit.
pub const JUDGE_DRAWS_MAX: u32 = 10;
/// The maximum number of suspected faulty engines that are listed for a job.
pub const BROKEN_ENGINES_MAX: usize = 16;
/// The maximum number of hosts that are listed for a faulty engine.
pub const BROKEN_HOSTS_MAX: usize = 100;
/// How often a host may return a dispute's question unanswered without penalty.
pub const QUESTION_TRIES_MAX: u8 = 3;

/// The maximum number of leases, renewals, reports or units in one batch.
pub const BATCH_MAX: usize = 1_000;
/// The maximum number of leases that one host may hold.
pub const LEASES_PER_HOST_MAX: usize = 1_000;
/// The maximum number of rows of one page of a query.
pub const PAGE_MAX: usize = 1_000;
/// The maximum number of contributing hosts that a receipt lists.
pub const VOUCHERS_MAX: usize = 10_000;
/// The maximum number of instruction sets that a receipt lists.
pub const ISAS_MAX: usize = 8;
/// The maximum number of jobs that are open or being cancelled at the same time.
pub const JOBS_OPEN_MAX: usize = 1_000;
/// The maximum number of units that one `Expire` command (the engine's timer) processes.
pub const EXPIRE_BATCH: usize = 1_000;
/// The maximum number of hosts whose leases one `Expire` checks; each may hold 1,000 leases.
pub const EXPIRE_HOSTS: usize = 100;
/// The maximum number of units of a suspended host that one `Expire` rechecks.
pub const REOPEN_BATCH: usize = 200;
/// The maximum number of results of one host among which one `Expire` draws audits.
pub const AUDIT_BATCH: usize = 200;
/// The maximum number of hosts that one `Expire` checks for outstanding audits.
pub const JOB_STATS_BATCH: usize = 200;
/// The maximum number of units for which one `Expire` draws a host.
pub const DRAW_BATCH: usize = 100;
/// The maximum number of leases that a host on probation may hold in one job.
pub const PROBATION_LEASES_MAX: usize = 16;
/// The maximum number of sandbox profiles that a host may offer.
pub const PROFILES_MAX: usize = 16;
/// The maximum number of results that one command copies from another job.
pub const REUSE_BATCH: usize = 200;
/// The maximum number of results that one command adds to the index of results.
pub const INDEX_BATCH: usize = 5_000;
/// The maximum number of unit rows that one command reads to update dependent units. It still
/// finishes the current unit, which may have [`INPUTS_MAX`] predecessors.
pub const UPDATE_READS: usize = 4_000;
/// The maximum number of queued updates of dependent units that one `Expire` processes.
pub const UPDATE_BATCH: usize = 200;
/// The maximum number of units that are queued for recomputing their lost outputs.
pub const REPAIR_BATCH: usize = 256;
