//! `--hot-spots`: profiles a unit, and names the known causes of slow code.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands::local_run::LocalRunError;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_passes::hot_spots::{self, CodeKind, HotSpot};
use manyhands_prepare::{prepare, tune};
use manyhands_wasm::names;
use manyhands_worker::sandbox::{Unit, profile};
use serde::Serialize;

use super::format::field;

const FUNCTIONS_MAX: usize = 10;

/// The shares of the CPU time from which a function is listed, and a cause explained.
const LISTED_SHARE_MIN: f64 = 0.01;
const CAUSE_SHARE_MIN: f64 = 0.05;

/// From this share of scalar code on, the native build's vector code may have been lost, unless the
/// slowdown is known to be usual.
const SCALAR_SHARE_MIN: f64 = 0.9;
const USUAL_SLOWDOWN_MAX: f64 = 2.0;

/// A shorter run has too few samples.
const SAMPLED_MIN: Duration = Duration::from_millis(20);

/// How the C library's warning about flush-to-zero mode starts.
pub(super) const FLUSH_WARNING: &str = "_mm_setcsr: subnormal";

const SUBNORMALS: &str = "the program asks to flush subnormal numbers to zero, which the sandbox \
    cannot do. Many Intel processors are far slower with them; set tiny values to zero in the code";

/// What the other runs of a check have shown.
#[derive(Clone, Copy)]
pub(super) struct Evidence {
    pub(super) asks_to_flush: bool,
    /// The CPU time over the native build's.
    pub(super) slowdown: Option<f64>,
}

/// The result of `--hot-spots`. It has no functions if the run was too short.
#[derive(Debug, Default, Serialize)]
pub(super) struct HotSpotsRow {
    functions: Vec<FunctionRow>,
    causes: Vec<String>,
    #[serde(skip)]
    lacks_names: bool,
}

#[derive(Debug, Serialize)]
struct FunctionRow {
    name: String,
    /// Its share of the CPU time, without its callees.
    share: f64,
    /// The kind of its code, such as `vector`.
    code: &'static str,
    caller: Option<String>,
    /// Whether it is part of an emulation, so that its caller says more than its name.
    #[serde(skip)]
    is_library: bool,
}

/// The label of a kind of code, and advice if much time is spent in it.
const fn describe(kind: CodeKind) -> (&'static str, Option<&'static str>) {
    let (label, advice) = match kind {
        CodeKind::Vector => return ("vector", None),
        CodeKind::BulkMemory => return ("copying", None),
        CodeKind::Scalar => (
            "scalar",
            "code without vector instructions. If the native build has SIMD or assembly code \
             here, this build has lost it: look for tests of `__x86_64__`",
        ),
        CodeKind::ScalarisedVector => (
            "lane by lane",
            "vector code that mostly works on single lanes, as WebAssembly lacks instructions \
             such as gathers. An SSE or plain C version may be faster",
        ),
        CodeKind::LongDouble => (
            "long double",
            "`long double` arithmetic, which is emulated. Use `double` where that suffices",
        ),
        CodeKind::FusedMultiplyAdd => (
            "fma",
            "fused multiply-add, which is emulated. Build without FMA, or write `a * b + c`",
        ),
        CodeKind::WideDivision => (
            "division",
            "128-bit division, which is emulated. Montgomery or Barrett reduction avoids it",
        ),
        CodeKind::Exceptions => {
            ("exceptions", "exceptions or `longjmp`. Use return values for frequent events")
        }
    };
    (label, Some(advice))
}

impl HotSpotsRow {
    /// Runs `unit` once more, in the profiler.
    pub(super) fn measure(
        module: &[u8],
        unit: Unit,
        evidence: Evidence,
    ) -> Result<Self, LocalRunError> {
        let sampled = hot_spots::add_sample_points(&tune(&prepare(module)?.bytes)?)?;
        let spots = hot_spots::rank(module, &sampled, &profile(&sampled, unit)?)?;
        let total: Duration = spots.iter().map(|spot| spot.time).sum();
        if total < SAMPLED_MIN {
            return Ok(Self::default());
        }
        // The C library renames the functions that it wraps.
        let name = |index| names::describe(module, index).trim_start_matches("__base_").to_owned();
        let functions = spots.iter().take(FUNCTIONS_MAX).map(|spot| FunctionRow {
            name: name(spot.function),
            share: spot.time.div_duration_f64(total),
            code: describe(spot.kind).0,
            caller: spot.caller.map(name),
            is_library: !matches!(
                spot.kind,
                CodeKind::Scalar | CodeKind::Vector | CodeKind::ScalarisedVector
            ),
        });
        let is_listed =
            |(rank, row): &(usize, FunctionRow)| *rank == 0 || row.share >= LISTED_SHARE_MIN;
        Ok(Self {
            functions: functions.enumerate().filter(is_listed).map(|it| it.1).collect(),
            causes: causes(&spots, total, evidence),
            lacks_names: names::functions(module).next().is_none(),
        })
    }

    pub(super) fn show(&self, terminal: Terminal) -> Result<(), Failure> {
        let Some(width) = self.functions.iter().map(|it| it.code.len()).max() else {
            return field(terminal, "hot spots", "the unit is too short to profile");
        };
        for (rank, FunctionRow { name, share, code, caller, is_library }) in
            self.functions.iter().enumerate()
        {
            let caller = caller.as_ref().filter(|_| *is_library);
            let caller = caller.map(|it| format!(", called by {it}")).unwrap_or_default();
            let text = format!("{:3.0} %  {code:width$}  {name}{caller}", 100.0 * share);
            field(terminal, if rank == 0 { "hot spots" } else { "" }, &text)?;
        }
        if self.lacks_names {
            terminal.note("hint: the module has no function names; link it without `-s`");
        }
        self.causes.iter().try_for_each(|cause| field(terminal, "speed", cause))
    }
}

fn causes(spots: &[HotSpot], total: Duration, evidence: Evidence) -> Vec<String> {
    let mut shares = BTreeMap::<CodeKind, f64>::new();
    for spot in spots {
        *shares.entry(spot.kind).or_default() += spot.time.div_duration_f64(total);
    }
    if evidence.slowdown.is_some_and(|ratio| ratio <= USUAL_SLOWDOWN_MAX) {
        shares.remove(&CodeKind::Scalar);
    }
    let causes = shares.into_iter().filter_map(|(kind, share)| {
        let share_min = if kind == CodeKind::Scalar { SCALAR_SHARE_MIN } else { CAUSE_SHARE_MIN };
        let advice = describe(kind).1.filter(|_| share >= share_min)?;
        Some(format!("{:.0} % of the time is in {advice}", 100.0 * share))
    });
    causes.chain(evidence.asks_to_flush.then(|| SUBNORMALS.into())).collect()
}
