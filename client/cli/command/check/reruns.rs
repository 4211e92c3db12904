//! Tells from further native runs which differences are noise, and which are rounding.

use std::collections::BTreeMap;
use std::fs;
use std::time::UNIX_EPOCH;

use bytes::Bytes;
use manyhands_core::job::manifest::Manifest;

use super::compare::{Agreement, Comparison, Noise, Rules, VERSION_WORDS, compare, compare_except};
use super::native::NativeRun;
use super::sample::{FileRow, Rerun, SampleRow, compare_outputs};
use super::scratch::{Outputs, output_name};

/// Rounding explains a difference if it can cause one that is at most this many times smaller.
const ROUNDING_FACTOR: f64 = 100.0;

/// It must also change one in this many of the places that differ.
const PLACES_FACTOR: usize = 10;

const MACHINE_WORDS: &str = "compiled compiler cores cpus gcc gfortran processors procs threads";

/// A unit's first runs, and what a second native run has shown.
pub(super) struct Reruns<'a> {
    sandbox: Outputs,
    native: &'a Outputs,
    job: &'a Manifest,
    rules: &'a Rules,
    /// The outputs that vary between native runs. One with empty noise varies as a whole. `None` if
    /// the second run failed.
    noise: Option<BTreeMap<String, Noise>>,
}

impl<'a> Reruns<'a> {
    pub(super) fn new(
        sandbox: Outputs,
        first: &'a NativeRun,
        second: &NativeRun,
        (job, rules): (&'a Manifest, &'a Rules),
    ) -> Self {
        let noise = second.failure.is_none().then(|| {
            let files = compare_outputs(&second.outputs, &first.outputs, job, rules).into_iter();
            let files = files.filter(|it| it.comparison.agreement == Agreement::Different);
            let with_noise = |FileRow { name, comparison, .. }| {
                let [a, b, ours] = [&first.outputs, &second.outputs, &sandbox]
                    .map(|outputs| text(outputs, &name).unwrap_or_default());
                if comparison.is_reordered && compare(&ours, &a, rules).is_reordered {
                    return (name, Noise::default());
                }
                (name, Noise::new(&a, &b, &comparison.native_lines))
            };
            files.map(with_noise).collect()
        });
        Self { sandbox, native: &first.outputs, job, rules, noise }
    }

    /// Marks the outputs that vary. If one also differs in other lines, it shows those instead.
    pub(super) fn separate_noise(&self, row: &mut SampleRow) {
        row.native_is_repeatable = Some(self.noise.as_ref().is_some_and(BTreeMap::is_empty));
        let Some(noise) = &self.noise else { return };
        let mut repeatable = self.differences(&self.sandbox, self.native);
        for file in &mut row.outputs {
            let comparison = repeatable.remove(&file.name);
            file.native_is_repeatable = Some(!noise.contains_key(&file.name));
            file.has_repeatable_difference = comparison.is_some();
            if let Some(comparison) = comparison {
                file.differs_in_stamps = self.differs_in_stamps(&file.name, &comparison);
                file.comparison = comparison;
            }
        }
    }

    /// Whether no float differs, and each line that does has one of the [`stamps`].
    fn differs_in_stamps(&self, name: &str, comparison: &Comparison) -> bool {
        let (stamps, numbers) = (stamps(), &comparison.native_lines);
        let native = text(self.native, name).unwrap_or_default();
        let lines = native.split(|byte| *byte == b'\n').zip(1..);
        let mut lines = lines.filter(|(_, number)| numbers.contains(number));
        comparison.largest_difference.is_none()
            && numbers.len() as u64 == comparison.lines_different
            && !numbers.is_empty()
            && lines.all(|(line, _)| {
                let words = line.split(|it| !it.is_ascii_alphanumeric());
                words
                    .into_iter()
                    .any(|word| stamps.iter().any(|it| word.eq_ignore_ascii_case(it.as_bytes())))
            })
    }

    /// What a native run that rounds differently says about the sample's repeatable differences.
    pub(super) fn judge(&self, row: &SampleRow, run: &NativeRun) -> Option<Rerun> {
        if run.failure.is_some() {
            return None;
        }
        if self.differences(&self.sandbox, &run.outputs).is_empty() {
            return Some(Rerun::EqualsSandbox);
        }
        let changes = self.differences(&run.outputs, self.native);
        let is_explained = |FileRow { name, comparison, .. }: &FileRow| {
            changes.get(name).is_some_and(|change| {
                let (common, places) = comparison.overlap(change);
                // In a chaotic program, every cause ends in large differences. Not all start so.
                let starts_alike = change.native_lines.first() <= comparison.native_lines.first()
                    || change.first_size.map(|it| it * ROUNDING_FACTOR) >= comparison.first_size;
                starts_alike
                    && common * PLACES_FACTOR >= places
                    && change.size() * ROUNDING_FACTOR >= comparison.size()
            })
        };
        let files = row.outputs.iter();
        let mut files = files.filter(|it| it.has_repeatable_difference && !it.differs_in_stamps);
        Some(match files.all(is_explained) {
            true => Rerun::DiffersAsMuch,
            false if changes.is_empty() => Rerun::Unchanged,
            false => Rerun::DiffersLess,
        })
    }

    /// The outputs that differ apart from their noise. `native` has the lines that it refers to.
    fn differences(&self, other: &Outputs, native: &Outputs) -> BTreeMap<String, Comparison> {
        let files = compare_outputs(other, native, self.job, self.rules).into_iter();
        let files = files.filter_map(|file| match self.noise.as_ref()?.get(&file.name) {
            None => Some((file.name, file.comparison)),
            Some(noise) if noise.is_empty() => None,
            Some(noise) => {
                let (other, native) = (text(other, &file.name)?, text(native, &file.name)?);
                Some((file.name, compare_except(&other, &native, self.rules, noise)))
            }
        });
        files.filter(|(_, it)| it.agreement == Agreement::Different).collect()
    }
}

fn text(outputs: &Outputs, name: &str) -> Option<Bytes> {
    outputs.iter().find(|it| output_name(it.0) == name).map(|it| it.1.clone())
}

/// Words of the lines that describe a run: the first word of this machine's name, the year, give or
/// take two days, [`MACHINE_WORDS`] and [`VERSION_WORDS`].
fn stamps() -> Vec<String> {
    const DAY_S: u64 = 86_400;
    const YEAR_S: u64 = 31_556_952;
    let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let years = [now.saturating_sub(2 * DAY_S), now + 2 * DAY_S].map(|it| 1970 + it / YEAR_S);
    let host = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host = host.split(|it: char| !it.is_ascii_alphanumeric()).find(|it| !it.is_empty());
    let known = [MACHINE_WORDS, VERSION_WORDS].into_iter().flat_map(|it| it.split(' '));
    let words = host.into_iter().chain(known).map(str::to_owned);
    years.iter().map(u64::to_string).chain(words).collect()
}
