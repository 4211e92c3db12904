//! A job as somebody wrote it.

use std::collections::BTreeMap;

use super::artefact::{AppVersion, Input, Source};
use super::axis::Axis;
use crate::base::digest::Digest;
use crate::job::file_axis::FileAxis;
use crate::job::policy::Policy;

/// A description of a job as it was written, not yet checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    /// The job's name for people.
    pub name: String,
    /// What it is for.
    pub description: String,
    /// The program.
    pub app: AppVersion,
    /// Arguments of the program. `{axis}` stands for the unit's value on that axis; `{{` and `}}`
    /// for single braces.
    pub args: Vec<String>,
    /// What the program finds in its environment, with placeholders as in `args`.
    pub env: BTreeMap<String, String>,
    /// What the program finds under `/in`, and from profile 3 on in its working folder, too.
    pub inputs: Vec<Input>,
    /// What the program reads from its standard input.
    pub stdin: Option<Source>,
    /// Files that it is expected to write, and that are kept: paths below `/out`, and from profile 3 on also patterns and
    /// folders, and files of the working folder. Standard output is always an output.
    pub outputs: Vec<String>,
    /// The grid: one unit for each combination of values, the first axis changing slowest. Without
    /// axes there is one unit.
    pub axes: Vec<Axis>,
    /// How the units are replicated and bounded.
    pub policy: Policy,
    /// The commitment to the job's secret, if it has private inputs.
    pub secret: Option<Digest>,
}

impl Draft {
    /// The axis of the largest files that units read and share, of a draft that was checked.
    pub(super) fn file_axis(&self, units_total: u32) -> Option<FileAxis> {
        let is_read = |axis: &Axis| {
            let mut sources = self.inputs.iter().map(|input| &input.source).chain(&self.stdin);
            sources.any(|source| matches!(source, Source::Axis(name) if *name == axis.name))
        };
        let (mut stride, mut best) = (1_u64, None);
        for axis in self.axes.iter().rev() {
            let count = axis.values.count();
            if is_read(axis) && count < u64::from(units_total) {
                let bytes = axis.values.bytes_each();
                best = best.max(Some((bytes, stride, count)));
            }
            stride = stride.saturating_mul(count);
        }
        let (_, stride, files) = best?;
        Some(FileAxis { stride: stride.try_into().ok()?, files: files.try_into().ok()? })
    }
}
