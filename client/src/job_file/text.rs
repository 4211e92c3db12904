//! Reads and parses the text of a job file.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use manyhands_core::base::text::{decode, explained};

use super::raw::RawJob;
use super::source::SourceText;
use super::{JobFileError, Problem};

const JOB_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

const WASM_MAGIC: &[u8] = b"\0asm";

pub(super) fn read_text(path: &Path) -> Result<String, Problem> {
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(Problem::Read)?;
    file.take(JOB_FILE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(Problem::Read)?;
    if bytes.len() as u64 > JOB_FILE_BYTES_MAX {
        return Err(Problem::TooLarge { max: JOB_FILE_BYTES_MAX });
    }
    if bytes.starts_with(WASM_MAGIC) {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        return Err(Problem::Program { name });
    }
    Ok(decode(bytes)?)
}

pub(super) fn parse(source: &SourceText) -> Result<RawJob, JobFileError> {
    toml::from_str(source.text()).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let problem = Problem::Toml(explained(error.message(), source.text(), at));
        match error.span() {
            Some(span) => source.error(span, problem),
            None => source.file_error(problem),
        }
    })
}
