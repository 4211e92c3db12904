//! Judges the comparison with the native build, and names the likely causes of a difference.

use std::collections::BTreeSet;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_wasm::names;

use super::compare::{Agreement, Comparison};
use super::hints;
use super::sample::{NativeRow, Rerun, SampleRow};

const UNREPEATABLE_HINT: &str = "the native program's output varies between runs: it may print \
    times or dates, seed from the clock, or have racing threads. Exclude such text with `--ignore \
    TEXT`, `--mask TEXT` or `--skip NAME`, or give the program a fixed seed and one thread. Then \
    check again, since such lines can hide other differences";
const STAMP_HINT: &str = "lines differ that seem to describe the date, the machine, the \
    compiler or a library's version. Exclude them with `--ignore TEXT` or `--mask TEXT`";
const REORDERED_HINT: &str = "an output differs only in the order of its lines. The program may \
    sort by addresses, list a hash table or a folder, or print from several threads";
const SANITIZE_HINT: &str = "compare with a native build at `-O0`. If that changes the native \
    results, they depend on `-ffast-math` or on a fault such as an unset variable. Build with \
    `manyhands cc --sanitize` to find bad pointers and, with -m32, overflows of `long`. If the \
    differences are harmless, allow them with `--ignore`, `--mask`, `--skip` or `--tolerance`";
const ROUNDING_HINT: &str = "the cause is rounding: on a processor without FMA, the native program \
    gives the sandbox's results. The program amplifies the last bit of math functions, as it does \
    between two processors, so neither result is more correct";
const LIKELY_ROUNDING_HINT: &str = "the cause is probably rounding: when only the last bit of math \
    functions changes, the native results change about as much. The program amplifies that bit, \
    as it would between two processors";
const COMPILED_FMA_HINT: &str = "the cause may be rounding: the native build uses FMA \
    instructions, as with `-march=native`, and the sandbox does not. To find out, compare with a \
    native build that has only `-O2 -ffp-contract=off`";
const ORDER_HINT: &str = "the order in which arguments are evaluated may cause the difference: in \
    the calls listed above, compute the arguments in separate statements, last one first";
const SCRATCH_HINT: &str = "the native program runs in a scratch folder, under the name `program`. \
    `/in` and `/out` work in arguments and `env`, but not if they are hard-coded in its source. If \
    it needs its own name, or `ulimit -s unlimited`, pass a script that starts it";
const LONG_DOUBLE_HINT: &str = "the cause may be `long double`, which has more precision in the \
    sandbox, as shown above";

/// Functions of the libraries that round differently in the sandbox, each with its hint.
const LIBRARY_HINTS: [(&str, &str); 2] = [
    (
        "xerbla_ blas_memory_alloc dgemm_ ddot_ daxpy_ sgemm_ zgemm_ cblas_dgemm",
        "the cause may be rounding in BLAS and LAPACK, which differs between their versions and \
         between processors. Another BLAS should change the native results as much",
    ),
    (
        "fftw_mkplanner fftwf_mkplanner",
        "the cause may be rounding in FFTW, which chooses its algorithms by the processor. With \
         `FFTW_MEASURE`, they also vary between native runs",
    ),
];

/// What could make a module's results differ from the native ones.
pub(super) struct Suspects<'a> {
    /// Points to a warning that could explain a difference.
    pub(super) finding: Option<&'a str>,
    pub(super) libraries: &'a [&'static str],
    pub(super) has_long_double: bool,
    pub(super) has_unordered_call: bool,
}

/// The hints about the numerical libraries that `module` contains.
pub(super) fn library_hints(module: &[u8]) -> Vec<&'static str> {
    let names: BTreeSet<&str> = names::functions(module).map(|(_, name)| name).collect();
    let found = LIBRARY_HINTS.iter().filter(|it| it.0.split(' ').any(|it| names.contains(it)));
    found.map(|(_, hint)| *hint).collect()
}

/// Fails unless every sample succeeded in both runs, with matching outputs.
pub(super) fn verdict(
    row: &NativeRow,
    suspects: &Suspects<'_>,
    outputs_hint: Option<&str>,
) -> Result<(), Failure> {
    for SampleRow { unit, sandbox, native, .. } in &row.samples {
        if let Some(failure) = &sandbox.failure {
            let log_hint = format!("check again with `--unit {unit}` to see the program's log");
            let hints = [sandbox.trap_hint, outputs_hint, Some(&log_hint)];
            return Err(hints::failure(format!("unit {unit}: the program {failure}"), hints));
        }
        if let Some(failure) = &native.failure {
            let message = format!("unit {unit}: the native program {failure}");
            return Err(hints::failure(message, [outputs_hint, Some(SCRATCH_HINT)]));
        }
    }
    if !row.rules.skip.is_empty() && row.samples.iter().all(SampleRow::is_empty) {
        return Err(Failure::failed("`--skip` leaves nothing to compare")
            .hint("`--ignore TEXT` and `--mask TEXT` exclude only parts of an output"));
    }
    if row.agreement != Agreement::Different {
        return Ok(());
    }
    let different = row.samples.iter().filter(|it| it.agreement == Agreement::Different);
    let units: Vec<String> = different.map(|sample| sample.unit.to_string()).collect();
    let (plural, units) = (if units.len() == 1 { "" } else { "s" }, units.join(", "));
    let message = format!("the sandbox and the native program differ on unit{plural} {units}");
    let (decoder, tolerance) = (decoder_hint(&row.samples), tolerance_hint(&row.samples));
    let causes = causes(&row.samples, suspects).into_iter().map(Some);
    let hints = [decoder.as_deref()].into_iter().chain(causes).chain([tolerance.as_deref()]);
    Err(hints::failure(message, hints))
}

/// The hints about causes, with the best evidence first.
fn causes<'a>(samples: &[SampleRow], suspects: &Suspects<'a>) -> Vec<&'a str> {
    let files = || samples.iter().flat_map(|it| &it.outputs);
    let is_unrepeatable = samples.iter().any(|it| it.native_is_repeatable == Some(false));
    let repeatable = || samples.iter().filter(|it| it.has_repeatable_difference());
    let all = |is_such: fn(&SampleRow) -> bool| {
        repeatable().next().is_some() && repeatable().all(is_such)
    };
    // Otherwise, another cause may hide behind the rounding.
    let is_proven = all(|it| it.without_fma == Some(Rerun::EqualsSandbox));
    let is_rounding = all(|it| {
        let mut reruns = [it.without_fma, it.with_other_last_bits].into_iter().flatten();
        reruns.any(|it| matches!(it, Rerun::EqualsSandbox | Rerun::DiffersAsMuch))
    });
    let has_own_fma = repeatable().any(|it| it.has_own_fma);
    let is_reordered = all(|it| {
        let mut files = it.outputs.iter().filter(|it| it.has_repeatable_difference);
        files.all(|it| it.comparison.is_reordered || it.differs_in_stamps)
    });
    let is_open = repeatable().next().is_some() && !is_proven;
    let mut changed = files().map(|it| &it.comparison).filter(|it| !it.is_reordered);
    let is_in_floats =
        !is_proven && changed.any(|it| it.largest_difference.is_some() || it.floats.is_some());
    let observed = [
        suspects.finding.filter(|_| !is_proven),
        is_rounding.then_some(if is_proven { ROUNDING_HINT } else { LIKELY_ROUNDING_HINT }),
        has_own_fma.then_some(COMPILED_FMA_HINT),
        is_unrepeatable.then_some(UNREPEATABLE_HINT),
        files().any(|it| it.differs_in_stamps).then_some(STAMP_HINT),
        files().any(|it| it.comparison.is_reordered).then_some(REORDERED_HINT),
    ];
    let libraries = suspects.libraries.iter().copied().filter(|_| is_in_floats);
    let is_explained = is_rounding || has_own_fma || is_reordered || suspects.finding.is_some();
    let needs_long_double =
        suspects.has_long_double && !all(|it| it.with_short_long_double == Some(Rerun::Unchanged));
    let possible = [
        (is_open && is_in_floats && needs_long_double).then_some(LONG_DOUBLE_HINT),
        (is_open && suspects.has_unordered_call).then_some(ORDER_HINT),
        (is_open && !is_explained).then_some(SANITIZE_HINT),
    ];
    observed.into_iter().flatten().chain(libraries).chain(possible.into_iter().flatten()).collect()
}

/// Names the tool with which the content of an output could be compared.
fn decoder_hint(samples: &[SampleRow]) -> Option<String> {
    let mut files = samples.iter().flat_map(|it| &it.outputs);
    let (name, tool) = files.find_map(|it| Some((plain(&it.name), it.needs_decoder?)))?;
    Some(format!(
        "the bytes of `{name}` also depend on the time and on libraries' versions. To compare \
         its content, install `{tool}`, or use a smaller output that it can read"
    ))
}

/// Names the tolerance that would accept the repeatable differences, if all are in floats.
fn tolerance_hint(samples: &[SampleRow]) -> Option<String> {
    let files = samples.iter().flat_map(|it| &it.outputs);
    let files = files.filter(|it| it.has_repeatable_difference && !it.differs_in_stamps);
    let largest = |size: fn(&Comparison) -> f64| {
        passing_tolerance(files.clone().map(|it| size(&it.comparison)).reduce(f64::max)?)
    };
    let relative = largest(Comparison::size);
    // A number that should be zero has no correct digit.
    let absolute = largest(Comparison::distance).filter(|_| relative.is_none_or(|it| it > 1e-3));
    let options = [("tolerance", relative), ("absolute-tolerance", absolute)].into_iter();
    let options = options.filter_map(|(name, value)| Some(format!("`--{name} {:e}`", value?)));
    let options = options.reduce(|one, other| format!("{other} or {one}"))?;
    let varies = samples.iter().any(|it| it.native_is_repeatable == Some(false));
    let place = if varies { ", in the lines that do not vary" } else { "" };
    Some(format!("{options} would accept the differences in numbers{place}"))
}

/// The next number above `relative` that has one significant digit, if that is below 1.
fn passing_tolerance(relative: f64) -> Option<f64> {
    let candidates = (-20..0).flat_map(|power| (1..=9).map(move |it| format!("{it}e{power}")));
    candidates.filter_map(|it| it.parse().ok()).find(|it| *it >= relative)
}
