//! Explains why a container did not start, from the settings of the system.

use std::fs;
use std::path::Path;

/// Says what keeps bubblewrap from working, given its message.
pub(super) fn explain(message: &str, bubblewrap: &Path) -> String {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default().trim().to_owned();
    format!(
        "{message}{}",
        remedy(message, bubblewrap, read).map_or_else(String::new, |it| format!("; {it}"))
    )
}

fn remedy(message: &str, bubblewrap: &Path, read: impl Fn(&str) -> String) -> Option<String> {
    let is_confined = read("/proc/self/status").lines().any(|line| line == "Seccomp:\t2");
    let remedy = if !message.contains("bwrap") {
        return None;
    } else if read("/proc/sys/user/max_user_namespaces") == "0" {
        "user namespaces are off: as root, set `user.max_user_namespaces = 15000` in /etc/sysctl.d"
    } else if read("/proc/sys/kernel/unprivileged_userns_clone") == "0" {
        "user namespaces are off: as root, set `kernel.unprivileged_userns_clone = 1` in \
         /etc/sysctl.d"
    } else if read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns") == "1" {
        return Some(format!(
            "AppArmor restricts user namespaces: as root, write `abi <abi/4.0>, profile \
             manyhands-bwrap {} flags=(unconfined) {{ userns, }}` to \
             /etc/apparmor.d/manyhands-bwrap, and run `systemctl reload apparmor`",
            bubblewrap.display()
        ));
    } else if is_confined || message.contains("proc") {
        "the worker's systemd unit or container forbids namespaces: `manyhands worker install \
         --native KEY` adds a drop-in for the unit"
    } else {
        "this user cannot create user namespaces"
    };
    Some(remedy.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_restriction_has_its_remedy() {
        for (path, value, expected) in [
            ("max_user_namespaces", "0", "user.max_user_namespaces = "),
            ("unprivileged_userns_clone", "0", "kernel.unprivileged_userns_clone = 1"),
            ("apparmor_restrict_unprivileged_userns", "1", "/usr/bin/bwrap flags=(unconfined)"),
            ("self/status", "Name:\tx\nSeccomp:\t2", "drop-in"),
            ("none", "", "cannot create user namespaces"),
        ] {
            let read = |it: &str| if it.ends_with(path) { value } else { "" }.to_owned();
            let text = remedy("bwrap: denied", Path::new("/usr/bin/bwrap"), read).unwrap();
            assert!(text.contains(expected), "{text}");
        }
    }
}
