//! A job description before validation.

use std::collections::BTreeMap;

use super::artefact::{AppVersion, Input, Source};
use super::axis::Axis;
use crate::base::digest::Digest;
use crate::job::file_axis::FileAxis;
use crate::job::policy::Policy;

/// A description of a job as it was written, not yet checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    /// The job's display name.
    pub name: String,
    /// The job's purpose.
    pub description: String,
    /// The program.
    pub app: AppVersion,
    /// Arguments of the program. `{axis}` stands for the unit's value on that axis; `{{` and `}}`
    /// for single braces.
    pub args: Vec<String>,
    /// Environment variables, with placeholders as in `args`.
    pub env: BTreeMap<String, String>,
    /// Input files. They appear under `/in` and, from profile 3 on, in the working folder.
    pub inputs: Vec<Input>,
    /// The standard input.
    pub stdin: Option<Source>,
    /// The output files to save: paths below `/out` and, from profile 3 on, also patterns, folders
    /// and files in the working folder. Standard output is always saved.
    pub outputs: Vec<String>,
    /// The grid: one unit for each combination of values, the first axis changing slowest. Without
    /// axes there is one unit.
    pub axes: Vec<Axis>,
    /// The verification settings and per-unit limits.
    pub policy: Policy,
    /// The commitment to the job's secret, if it has private inputs.
    pub secret: Option<Digest>,
}

impl Draft {
    /// The axis with the largest input files that several units share. The draft must be valid.
    pub(super) fn file_axis(&self, units_total: u32) -> Option<FileAxis> {
        let is_read = |axis: &Axis| {
            let mut sources = self.inputs.iter().map(|input| &input.source).chain(&self.stdin);
            let is_title = |name: &str| axis.titles().any(|title| title == name);
            sources.any(|source| matches!(source, Source::Axis(name) if is_title(name)))
        };
        let (mut stride, mut best) = (1_u64, None);
        for axis in self.axes.iter().rev() {
            let count = axis.values.count();
            if is_read(axis) && count < u64::from(units_total) {
                let bytes = axis.values.mean_file_bytes();
                best = best.max(Some((bytes, stride, count)));
            }
            stride = stride.saturating_mul(count);
        }
        let (_, stride, files) = best?;
        Some(FileAxis { stride: stride.try_into().ok()?, files: files.try_into().ok()? })
    }
}
