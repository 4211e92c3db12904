//! Runs the native build on sample units, and again to find the cause of a difference.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_core::job::manifest::Manifest;
use manyhands_worker::sandbox::{RunReport, Unit};

use super::compare::{Agreement, Rules};
use super::native::{NativeProgram, NativeRun};
use super::reruns::Reruns;
use super::sample::{self, SampleRow};
use super::save::save_outputs;

/// Minimum time between the starts of two native runs, so that `time(NULL)` differs.
const RERUN_GAP: Duration = Duration::from_millis(1_100);

/// These make glibc and OpenBLAS select their code for a processor without fused multiply-add.
/// glibc's names had a suffix before 2.33.
const WITHOUT_FMA: [(&str, &str); 2] = [
    (
        "GLIBC_TUNABLES",
        "glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-AVX512F,-FMA_Usable,-FMA4_Usable,-AVX2_Usable",
    ),
    ("OPENBLAS_CORETYPE", "Nehalem"),
];

/// The native build, and its comparisons so far.
pub(super) struct Sampler<'a> {
    pub(super) job: &'a Manifest,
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
        let native = self.run(unit, &[]).await?;
        if let Some(folder) = &self.save_folder {
            let folder = folder.join(format!("unit-{index}"));
            let outputs = sample::job_outputs(run, self.job);
            save_outputs(&folder.join("sandbox"), &outputs, &run.log, self.terminal)?;
            save_outputs(&folder.join("native"), &native.outputs, &native.log, self.terminal)?;
        }
        let mut row = SampleRow::new(index, self.job, run, &native, &self.rules);
        if row.agreement == Agreement::Different && row.both_succeeded() {
            tokio::time::sleep_until((started + RERUN_GAP).into()).await;
            let second = self.run(unit, &[]).await?;
            let reruns = Reruns::new(
                sample::job_outputs(run, self.job),
                &native,
                &second,
                (self.job, &self.rules),
            );
            reruns.separate_noise(&mut row);
            if row.has_repeatable_difference() && has_fma() {
                row.without_fma = reruns.judge(&row, &self.run(unit, &WITHOUT_FMA).await?);
            }
        }
        let agreement = row.agreement;
        self.samples.push(row);
        Ok(agreement)
    }

    async fn run(&self, unit: &Unit, variables: &[(&str, &str)]) -> Result<NativeRun, Failure> {
        self.program.run(unit, self.job, self.uses_boinc, variables).await
    }
}

/// Whether [`WITHOUT_FMA`] has an effect on this machine.
fn has_fma() -> bool {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return is_x86_feature_detected!("fma");
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    false
}
