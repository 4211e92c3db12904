//! Reports whether a worker started from here could give its slots their own cgroup. Cgroups are
//! optional, so this check never fails.

use super::finding::Finding;
use crate::internal::ThreadedCgroup;
use crate::slots::{self, CgroupError, DelegatedCgroup, Priority};

/// Each controller, and the name of its resource.
const RESOURCES: [(&str, &str); 3] = [("cpu", "CPU"), ("memory", "memory"), ("io", "disk")];

pub(super) fn check(priority: Priority) -> Finding {
    Finding::pass("control group", describe(slots::current_cgroup(), priority))
}

fn describe(cgroup: Result<DelegatedCgroup, CgroupError>, priority: Priority) -> String {
    let cgroup = match cgroup {
        Ok(cgroup) => cgroup,
        Err(error) => return format!("{error}; {}", advice(&error)),
    };
    let folder = cgroup.folder.display();
    let status = format!("the worker manages cgroup {folder}; programs run in a child cgroup");
    if priority == Priority::Inherited {
        return format!("{status}, which stops them when the worker exits");
    }
    let is_available = |name: &str| cgroup.controllers.iter().any(|other| other == name);
    let resources = RESOURCES.iter().filter(|(name, _)| is_available(name));
    match resources.map(|(_, resource)| *resource).collect::<Vec<_>>()[..] {
        [] => format!("{status} that sets no limits, but stops them when the worker exits"),
        ref names => format!("{status} that limits their use of: {}", names.join(", ")),
    }
}

fn advice(error: &CgroupError) -> &'static str {
    match error {
        CgroupError::NoTree => "programs run without a cgroup of their own",
        CgroupError::NotDelegated(_) | CgroupError::Shared(_) => {
            "programs share the worker's cgroup. To give them their own, use `manyhands worker \
             install`, set Delegate=yes in your systemd unit, or run `systemd-run --user --scope \
             -p Delegate=yes -p CPUWeight=1 manyhands worker …`"
        }
        ThreadedCgroup { .. } | CgroupError::Refused { .. } => "programs share the worker's cgroup",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe_delegated(controllers: &[&str], priority: Priority) -> String {
        let controllers = controllers.iter().map(|name| (*name).to_owned()).collect();
        describe(Ok(DelegatedCgroup { folder: "/groups/own".into(), controllers }), priority)
    }

    #[test]
    fn delegated_cgroup_lists_limited_resources() {
        let text = describe_delegated(&["cpuset", "cpu", "io", "memory"], Priority::Lowest);
        assert!(text.contains("the worker manages cgroup /groups/own;"), "{text}");
        assert!(text.contains("limits their use of: CPU, memory, disk"), "{text}");
        assert!(!describe_delegated(&["cpu"], Priority::Lowest).contains("memory"));
        assert!(describe_delegated(&["pids"], Priority::Lowest).contains("sets no limits"));
        assert!(!describe_delegated(&["cpu"], Priority::Inherited).contains("limits"));
    }

    #[test]
    fn unusable_cgroup_explains_how_to_delegate() {
        let folder = || "/groups/own".into();
        for error in [CgroupError::NotDelegated(folder()), CgroupError::Shared(folder())] {
            let text = describe(Err(error), Priority::Lowest);
            assert!(text.contains("/groups/own"), "{text}");
            assert!(text.contains("manyhands worker install") && text.contains("Delegate=yes"));
        }
        let text = describe(Err(CgroupError::NoTree), Priority::Lowest);
        assert!(text.contains("cgroup v2") && !text.contains("Delegate"), "{text}");
    }
}
