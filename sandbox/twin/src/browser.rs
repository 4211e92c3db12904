//! Writes cases with their native results, for `worker/browser/tests` to run in a browser.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use manyhands_browser::internal::RunRequest;
use manyhands_browser::order::Finished;
use manyhands_prepare::prepare;
use manyhands_sandbox::{Control, Sandbox, run};
use manyhands_twin::{Case, CaseResult};
use prost::Message as _;

use crate::Failure;

/// Writes `N.case` for each case that preparation accepts, holding its module, its unit (an encoded
/// [`RunRequest`]) and its result. Each line of `cases.tsv` has a case's name, status, memory
/// limit and CPU time, and the sizes of its module and request.
pub(crate) fn write(cases: impl Iterator<Item = Case>, folder: &Path) -> Result<(), Failure> {
    fs::create_dir_all(folder)?;
    let sandbox = Sandbox::new(None)?;
    let mut list = String::new();
    let prepared = cases.filter_map(|case| Some((prepare(&case.wasm).ok()?, case)));
    for (number, (prepared, Case { name, wasm, unit })) in prepared.enumerate() {
        let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes))?;
        let control = Control { wants_state_hash: true, ..Control::default() };
        let report = run(&program, unit.clone(), control);
        let memory = unit.limits.memory_bytes;
        let mut order = RunRequest::from(unit);
        order.wants_state_hash = true;
        let order = order.encode_to_vec();
        let result = Finished::of(&report).unwrap_or_default();
        let CaseResult { how: status, .. } = CaseResult::from_report(&report);
        let status = status.name();
        let cpu_ms = report.usage.cpu_ms;
        writeln!(list, "{name}\t{status}\t{memory}\t{cpu_ms}\t{}\t{}", wasm.len(), order.len())?;
        let content = [wasm, order, result.encode_to_vec()].concat();
        fs::write(folder.join(format!("{number}.case")), content)?;
    }
    Ok(fs::write(folder.join("cases.tsv"), list)?)
}

/// Creates a case without arguments for each module file.
pub(crate) fn read_modules(paths: &[impl AsRef<Path>]) -> Result<Vec<Case>, Failure> {
    let case = |path: &Path| {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Case::new(name, fs::read(path)?))
    };
    paths.iter().map(|path| case(path.as_ref())).collect()
}
