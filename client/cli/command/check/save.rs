//! Implements `check --keep`, which saves the outputs of a run.

use std::fs;
use std::path::Path;

use manyhands::local_names::LocalNames;
use manyhands::overwrite::rename_to_backup;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;

use super::scratch::{Outputs, output_name};

/// Writes the outputs under their names, and the log as `stderr`. Existing files with different
/// content are renamed, because they may be inputs.
pub(super) fn save_outputs(
    folder: &Path,
    outputs: &Outputs,
    log: &str,
    terminal: Terminal,
) -> Result<(), Failure> {
    let files = outputs.iter().map(|(name, bytes)| (output_name(name), &bytes[..]));
    let mut names = LocalNames::default();
    for (name, bytes) in files.chain([("stderr", log.as_bytes())]) {
        let path = folder.join(names.get(name));
        let write = || {
            let has_size =
                path.metadata().is_ok_and(|it| it.is_file() && it.len() == bytes.len() as u64);
            if has_size && fs::read(&path)? == bytes {
                return Ok(());
            }
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            if let Some(backup) = rename_to_backup(&path)? {
                terminal.note(&format!("renamed {} to {}", path.display(), backup.display()));
            }
            fs::write(&path, bytes)
        };
        write().map_err(|error| {
            Failure::failed(format!("cannot write {}: {error}", path.display()))
        })?;
    }
    Ok(())
}
