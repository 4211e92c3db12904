//! Fault injection: decides when a worker with a [`Fault`] falsifies a result, so that tests can
//! show that the grid detects it.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::Path;

use manyhands_core::base::id::UnitId;

use crate::config::Fault;

/// Colluding workers falsify one in this many units.
const LIE_EVERY: usize = 2;

/// Whether to falsify this unit's result. Fails if the colluders' shared file is unusable.
pub(super) fn should_lie(fault: Option<&Fault>, unit: UnitId) -> io::Result<bool> {
    match fault {
        None => Ok(false),
        Some(Fault::Lie) => Ok(true),
        Some(Fault::Collude(shared_file)) => collude(shared_file, unit),
    }
}

/// Colluders record their decision for each unit in a shared file. The first worker to compute a
/// unit decides and the others follow, so they agree in every quorum and dispute.
fn collude(shared_file: &Path, unit: UnitId) -> io::Result<bool> {
    let mut file = File::options().create(true).read(true).append(true).open(shared_file)?;
    file.lock()?;
    let mut decisions = String::new();
    file.read_to_string(&mut decisions)?;
    let [lie, truth] = ["lie", "truth"].map(|word| format!("{unit} {word}"));
    if let Some(line) = decisions.lines().find(|line| *line == lie || *line == truth) {
        return Ok(line == lie);
    }
    let lie_count = decisions.lines().filter(|line| line.ends_with("lie")).count();
    let is_lie = lie_count * LIE_EVERY < decisions.lines().count();
    writeln!(file, "{}", if is_lie { lie } else { truth })?;
    Ok(is_lie)
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::id::JobId;

    use super::*;

    #[test]
    fn colluders_agree_on_each_unit_and_falsify_half() {
        let dir = tempfile::tempdir().unwrap();
        let fault = Fault::Collude(dir.path().join("decisions"));
        let decide = |indices: &mut dyn Iterator<Item = u32>| -> Vec<bool> {
            indices.map(|index| should_lie(Some(&fault), JobId(1).unit(index)).unwrap()).collect()
        };
        let first = decide(&mut (0..40));
        let mut second = decide(&mut (0..40).rev());
        second.reverse();
        assert_eq!(first, second);
        assert_eq!(first.iter().filter(|lie| **lie).count(), 20);
        assert!(!first[0], "the first result is honest");
    }
}
