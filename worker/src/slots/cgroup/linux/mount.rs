//! Finds the folder of a process's cgroup from the files in `/proc`.

use std::path::{Path, PathBuf};

/// Returns the folder of a process's v2 cgroup, or `None` if no mount exposes it. `cgroups` is the
/// content of `/proc/self/cgroup`, and `mounts` that of `/proc/self/mountinfo`.
pub(super) fn folder(cgroups: &str, mounts: &str) -> Option<PathBuf> {
    let cgroup = Path::new(cgroups.lines().find_map(|line| line.strip_prefix("0::"))?);
    mounts.lines().filter_map(parse_mount).find_map(|(root, point)| {
        let relative = cgroup.strip_prefix(root).ok()?;
        // A path with `..` is outside this cgroup namespace, and has no folder.
        let is_visible = relative.components().all(|part| part.as_os_str() != "..");
        is_visible.then(|| point.components().chain(relative.components()).collect())
    })
}

/// Parses a `cgroup2` line of proc_pid_mountinfo(5) into its root and its mount point.
fn parse_mount(line: &str) -> Option<(&Path, &Path)> {
    let (fields, kind) = line.split_once(" - ")?;
    if !kind.starts_with("cgroup2 ") {
        return None;
    }
    let mut fields = fields.split(' ').skip(3);
    let (root, point) = (fields.next()?, fields.next()?);
    // A backslash starts an escape sequence. Such mount points are too rare to support.
    (!point.contains('\\')).then(|| (Path::new(root), Path::new(point)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOUNTS: &str = "\
        25 30 0:23 / /sys rw,nosuid shared:7 - sysfs sysfs rw\n\
        30 25 0:26 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n";

    #[test]
    fn cgroup_folder_is_under_the_mount_point() {
        let service = "0::/user.slice/manyhands-worker.service\n";
        let actual = folder(service, MOUNTS);
        let expected = "/sys/fs/cgroup/user.slice/manyhands-worker.service";
        assert_eq!(actual, Some(expected.into()));
        let combined = "4:memory:/job_7\n1:name=systemd:/x\n0::/job_7\n";
        assert_eq!(folder(combined, MOUNTS), Some("/sys/fs/cgroup/job_7".into()));
        let root = folder("0::/\n", MOUNTS).unwrap();
        assert_eq!(root.to_str(), Some("/sys/fs/cgroup"), "a container's cgroup is its root");
    }

    #[test]
    fn mount_may_expose_only_a_subtree() {
        let part = "30 25 0:26 /pod /mnt/groups ro - cgroup2 cgroup2 ro\n";
        assert_eq!(folder("0::/pod/a\n", part), Some("/mnt/groups/a".into()));
        assert_eq!(folder("0::/podium\n", part), None);
        let combined = format!("{part}{MOUNTS}");
        assert_eq!(folder("0::/podium\n", &combined), Some("/sys/fs/cgroup/podium".into()));
        let outside = "30 25 0:26 /.. /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n";
        assert_eq!(folder("0::/\n", outside), None);
        assert_eq!(folder("0::/../other\n", MOUNTS), None);
    }

    #[test]
    fn no_folder_without_a_v2_hierarchy() {
        let v1_only = "33 25 0:29 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n";
        assert_eq!(folder("0::/\n", v1_only), None);
        assert_eq!(folder("4:memory:/\n", MOUNTS), None);
        assert_eq!(folder("", ""), None);
        assert_eq!(folder("0::/\n", "nonsense - cgroup2 \n"), None);
        assert_eq!(folder("0::/\n", "1 2 0:1 / /a\\040b rw - cgroup2 x rw\n"), None);
    }
}
