//! Runs the native build on sample units, and again to find the cause of a difference.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_core::job::manifest::Manifest;
use manyhands_passes::long_double::long_double_call;
use manyhands_worker::sandbox::{RunReport, Unit};

use super::compare::{Agreement, Rules};
use super::decode::Decoders;
use super::fma;
use super::native::{NativeProgram, NativeRun};
use super::preload::{self, Library};
use super::reruns::Reruns;
use super::sample::{self, Rerun, SampleRow, compare_outputs};
use super::save::save_outputs;

/// Minimum time between the starts of two native runs, so that `time(NULL)` differs even in a
/// statically linked program.
const RERUN_GAP: Duration = Duration::from_millis(1_100);

/// The native build, and its comparisons so far.
pub(super) struct Sampler<'a> {
    pub(super) job: &'a Manifest,
    pub(super) module: &'a [u8],
    pub(super) program: &'a NativeProgram,
    pub(super) uses_boinc: bool,
    pub(super) rules: Rules,
    pub(super) save_folder: Option<PathBuf>,
    pub(super) terminal: Terminal,
    pub(super) samples: Vec<SampleRow>,
}

impl Sampler<'_> {
    pub(super) async fn compare(
        &mut self,
        index: u32,
        unit: &Unit,
        run: &RunReport,
    ) -> Result<Agreement, Failure> {
        if self.terminal.live() {
            self.terminal.note(&format!("running unit {index} natively"));
        }
        let started = Instant::now();
        let mut native = self.run(unit, &[]).await?;
        let mut outputs = sample::job_outputs(run, self.job);
        if let Some(folder) = &self.save_folder {
            let folder = folder.join(format!("unit-{index}"));
            save_outputs(&folder.join("sandbox"), &outputs, &run.log, self.terminal)?;
            save_outputs(&folder.join("native"), &native.outputs, &native.log, self.terminal)?;
        }
        let mut files = compare_outputs(&outputs, &native.outputs, self.job, &self.rules);
        let decoders = Decoders::new(&files, &mut outputs, &mut native.outputs).await;
        if !decoders.is_empty() {
            let decoded = compare_outputs(&outputs, &native.outputs, self.job, &self.rules);
            decoders.update(&mut files, decoded);
        }
        let mut row = SampleRow::new(index, run, &native, files);
        if row.agreement == Agreement::Different && row.both_succeeded() {
            tokio::time::sleep_until((started + RERUN_GAP).into()).await;
            let mut second = match self.run_preloaded(unit, preload::OTHER_CLOCK).await? {
                Some(run) => run,
                None => self.run(unit, &[]).await?,
            };
            decoders.apply(&mut second.outputs).await;
            let reruns = Reruns::new(outputs, &native, &second, (self.job, &self.rules));
            reruns.separate_noise(&mut row);
            if row.has_repeatable_difference() {
                self.try_rounding(unit, &mut row, (&reruns, &decoders)).await?;
            }
        }
        let agreement = row.agreement;
        self.samples.push(row);
        Ok(agreement)
    }

    /// Finds out whether rounding explains the difference in `row`.
    async fn try_rounding(
        &self,
        unit: &Unit,
        row: &mut SampleRow,
        (reruns, decoders): (&Reruns<'_>, &Decoders),
    ) -> Result<(), Failure> {
        if fma::can_be_disabled() {
            let mut run = self.run(unit, &fma::DISABLING_VARIABLES).await?;
            decoders.apply(&mut run.outputs).await;
            row.without_fma = reruns.judge(row, &run);
        }
        if row.without_fma == Some(Rerun::EqualsSandbox) {
            return Ok(());
        }
        row.has_own_fma = self.samples.iter().any(|it| it.has_own_fma)
            || fma::is_compiled_in(&self.program.path).await;
        let judge = async |row: &SampleRow, source: &str| -> Result<Option<Rerun>, Failure> {
            let Some(mut run) = self.run_preloaded(unit, source).await? else { return Ok(None) };
            decoders.apply(&mut run.outputs).await;
            Ok(reruns.judge(row, &run))
        };
        if row.without_fma != Some(Rerun::DiffersAsMuch) {
            row.with_other_last_bits = judge(row, preload::LAST_BIT).await?;
        }
        if long_double_call(self.module).is_some() {
            row.with_short_long_double = judge(row, preload::SHORT_LONG_DOUBLE).await?;
        }
        Ok(())
    }

    /// Returns `None` if the library cannot be built, or the program fails with it.
    async fn run_preloaded(&self, unit: &Unit, source: &str) -> Result<Option<NativeRun>, Failure> {
        let Some(library) = Library::build(source).await else { return Ok(None) };
        let run = self.run(unit, &[("LD_PRELOAD", &library.path())]).await?;
        Ok(Some(run).filter(|it| it.failure.is_none()))
    }

    async fn run(&self, unit: &Unit, variables: &[(&str, &str)]) -> Result<NativeRun, Failure> {
        self.program.run(unit, self.job, self.uses_boinc, variables).await
    }
}
