//! Reads this process's cgroup memory limit. Its cgroup may be nested below the visible root, as in
//! a cluster scheduler's job.

use std::path::Path;

use super::sysfs::read_text;

/// Returns the lowest limit of the process's cgroups and their ancestors, in bytes. `cgroups` is
/// the content of `/proc/self/cgroup`, and `root` is the cgroup mount point.
pub(super) fn memory_limit(cgroups: &str, root: &Path) -> Option<u64> {
    let limits = cgroups.lines().filter_map(|line| {
        // Each line is `id:controllers:path`: `0::/job_7/step_0` in v2, or `4:memory:/job_7` in v1.
        let mut parts = line.splitn(3, ':').skip(1);
        let (controllers, path) = (parts.next()?, parts.next()?);
        let (mount, file) = if controllers.is_empty() {
            (root.to_owned(), "memory.max")
        } else if controllers.split(',').any(|name| name == "memory") {
            (root.join("memory"), "memory.limit_in_bytes")
        } else {
            return None;
        };
        lowest_limit(&mount, path, file)
    });
    limits.min()
}

/// Returns the lowest value of `file` in a cgroup and its ancestors.
fn lowest_limit(mount: &Path, path: &str, file: &str) -> Option<u64> {
    let cgroup = mount.join(path.trim_start_matches('/'));
    let files =
        cgroup.ancestors().take_while(|dir| dir.starts_with(mount)).map(|dir| dir.join(file));
    files.filter_map(|file| read_text(&file).parse().ok()).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probe::linux::sysfs::write;

    #[test]
    fn lowest_ancestor_limit_applies() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        write(root, "slurm/job_7/memory.max", "4294967296\n");
        write(root, "slurm/job_7/step_0/memory.max", "max\n");
        assert_eq!(memory_limit("0::/slurm/job_7/step_0\n", root), Some(4 << 30));
        write(root, "slurm/job_7/step_0/memory.max", "1073741824\n");
        assert_eq!(memory_limit("0::/slurm/job_7/step_0\n", root), Some(1 << 30));
        assert_eq!(memory_limit("0::/elsewhere\n", root), None);
        write(root, "memory.max", "5\n");
        assert_eq!(memory_limit("0::/\n", root), Some(5), "a container's cgroup is its root");
    }

    #[test]
    fn cgroup_v1_uses_the_memory_hierarchy() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        write(root, "memory/job_7/memory.limit_in_bytes", "2147483648\n");
        let cgroups = "5:cpu,cpuacct:/job_9\n4:memory:/job_7\n0::/\n";
        assert_eq!(memory_limit(cgroups, root), Some(2 << 30));
        assert_eq!(memory_limit("nonsense\n4:cpu:/job_7\n", root), None);
    }
}
