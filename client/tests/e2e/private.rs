//! Private inputs: programs can read them, but no host or coordinator stores them unencrypted.

use std::fs;
use std::path::{Path, PathBuf};

use crate::grid::{Grid, JobNumber};
use crate::sharing::{MODULE, sum};

/// The confidential text in the inputs.
const SECRET: &str = "born 1815-12-10 in London; ";

/// The input of `unit`, which is too large to be inlined in a message.
fn content(unit: usize) -> Vec<u8> {
    format!("{unit}: {}", SECRET.repeat(5_000)).into_bytes()
}

/// Writes a job in which each unit reads its own file and one shared file.
fn write_job_file(grid: &Grid, name: &str, is_private: bool) -> PathBuf {
    fs::write(grid.path("sum.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    fs::create_dir_all(grid.path("people")).unwrap();
    for unit in 0..2 {
        fs::write(grid.path(&format!("people/{unit}.txt")), content(unit)).unwrap();
    }
    fs::write(grid.path("all.txt"), content(7)).unwrap();
    let text = format!(
        "name = {name:?}\nmodule = \"sum.wasm\"\nmemory = \"2 MiB\"\nprivate = {is_private}\n\
         stdin = {{ axis = \"person\" }}\n[quorum]\nsize = 2\n[[input]]\nfile = \"all.txt\"\n\
         [[axis]]\nname = \"person\"\nfiles = \"people/*.txt\"\n"
    );
    let path = grid.path(&format!("{name}.toml"));
    fs::write(&path, text).unwrap();
    path
}

/// Whether any file below `folder` contains the confidential text.
fn has_plaintext(folder: &Path) -> bool {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().path()).any(|path| {
        if path.is_dir() {
            return has_plaintext(&path);
        }
        // Sockets and files that were just removed count as empty.
        let bytes = fs::read(&path).unwrap_or_default();
        bytes.windows(SECRET.len()).any(|window| window == SECRET.as_bytes())
    })
}

fn check_results(grid: &Grid, job: JobNumber) {
    let outputs = grid.finish(job);
    let sums: Vec<&Vec<u8>> =
        outputs.iter().filter(|(name, _)| name.ends_with("stdout")).map(|(_, sum)| sum).collect();
    let expected = [0, 1].map(|unit| sum(&content(unit)).to_le_bytes().to_vec());
    assert_eq!(sums, expected.iter().collect::<Vec<_>>());
}

#[test]
fn private_inputs_are_never_stored_unencrypted() {
    let grid = Grid::with_workers(&["ada", "grace"]);
    let job = grid.submit(&write_job_file(&grid, "private", true));
    check_results(&grid, job);
    for folder in ["ada", "grace", "coordinator"] {
        assert!(!has_plaintext(&grid.path(folder)), "{folder}");
    }

    // The same files under the same key are the same job.
    assert_eq!(grid.submit(&grid.path("private.toml")).0, job.0);

    // As a control, a public job leaves the text in all of these folders.
    let job = grid.submit(&write_job_file(&grid, "public", false));
    check_results(&grid, job);
    for folder in ["ada", "grace", "coordinator"] {
        assert!(has_plaintext(&grid.path(folder)), "{folder}");
    }
}
