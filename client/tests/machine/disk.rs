//! A disk that a test can fill, and what the coordinator does when it is full.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::process::Command;

use crate::grid::Grid;
use crate::process::stderr;

/// A small tmpfs, mounted on a data folder.
pub(crate) struct Disk(PathBuf);

impl Disk {
    /// Fails without the right to mount.
    pub(crate) fn mount(folder: PathBuf, mib: u32) -> Result<Self, String> {
        fs::create_dir(&folder).unwrap();
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", &format!("size={mib}m,mode=700"), "tmpfs"]).arg(&folder);
        let output = mount.output().map_err(|error| format!("mount: {error}"))?;
        if !output.status.success() {
            return Err(stderr(&output).lines().next().unwrap_or("cannot mount").to_owned());
        }
        Ok(Self(folder))
    }

    pub(crate) fn fill(&self) {
        let mut ballast = File::create(self.0.join("ballast")).unwrap();
        let error = io::copy(&mut io::repeat(1), &mut ballast).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::StorageFull);
    }

    pub(crate) fn free(&self) {
        fs::remove_file(self.0.join("ballast")).unwrap();
    }

    pub(crate) fn erase(&self) {
        for entry in fs::read_dir(&self.0).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        drop(Command::new("umount").arg("--lazy").arg(&self.0).status());
    }
}

pub(crate) fn full_disk_is_named_and_deleting_a_job_frees_it() -> Result<(), String> {
    let mut grid = Grid::stopped("");
    let disk = Disk::mount(grid.path("coordinator"), 128)?;
    grid.start_coordinator();
    grid.join_as_scientist();
    grid.add_worker("ada", "ada", "");
    grid.wait_until_ended(grid.submit(&grid.large_results(1, 60)), 1);
    let waiting = grid.submit(&grid.large_results(1, 66));
    grid.wait_until(|grid| grid.ok(&["why", "2"]).contains("no room for a result of 66 MiB"));
    assert!(grid.job(waiting)["left_ms"].is_null());
    grid.ok(&["delete", "1", "--yes"]);
    let result = grid.finish(waiting).remove("0-stdout").unwrap();
    assert_eq!(result.len(), 66 << 20);

    // Another program takes every free byte.
    grid.terminate_coordinator();
    disk.fill();
    grid.start_coordinator();
    grid.ok(&["delete", "2", "--yes"]);
    let blob = grid.blob(&result);
    grid.wait_until(|_| !blob.exists());
    Ok(())
}
