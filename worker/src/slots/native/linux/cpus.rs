//! Chooses a unit's CPUs, and writes the files from which its libraries count them.

use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::Path;
use std::{fs, io};

use manyhands_core::internal::NativeApp;
use rustix::thread::{CpuSet, sched_getaffinity};

/// Whether this CPU has the level to which jobs with a quorum are pinned.
pub(crate) fn has_pinned_level() -> bool {
    #[cfg(target_arch = "x86_64")]
    return is_x86_feature_detected!("avx2")
        && is_x86_feature_detected!("fma")
        && is_x86_feature_detected!("bmi2");
    #[cfg(not(target_arch = "x86_64"))]
    true
}

/// The CPUs of one running unit.
///
/// A CPU is claimed by binding an abstract socket, so that all workers of a machine avoid each
/// other's CPUs, and a crash releases them.
#[derive(Debug, Default)]
pub(super) struct CpuClaim {
    held: Vec<(usize, UnixDatagram)>,
    chosen: Vec<usize>,
}

impl CpuClaim {
    /// Claims `cores` CPUs, preferably the same as before. If too few are free, it shares some,
    /// which `slot` spreads. Returns whether the choice has changed.
    pub(super) fn renew(&mut self, cores: usize, slot: usize) -> bool {
        let allowed = sched_getaffinity(None).unwrap_or_else(|_| CpuSet::new());
        let mut all: Vec<usize> = (0..CpuSet::MAX_CPU).filter(|cpu| allowed.is_set(*cpu)).collect();
        for cpu in self.chosen.iter().chain(&all) {
            let name = SocketAddr::from_abstract_name(format!("manyhands-cpu-{cpu}"));
            if self.held.len() < cores
                && let Ok(socket) = name.and_then(|name| UnixDatagram::bind_addr(&name))
            {
                self.held.push((*cpu, socket));
            }
        }
        let mut chosen: Vec<usize> = self.held.iter().map(|(cpu, _)| *cpu).collect();
        all.retain(|cpu| !chosen.contains(cpu));
        let first = slot.checked_rem(all.len()).unwrap_or(0);
        all.rotate_left(first);
        chosen.extend(all.into_iter().take(cores - chosen.len()));
        chosen.sort_unstable();
        std::mem::replace(&mut self.chosen, chosen) != self.chosen
    }

    /// Lets other units take the CPUs.
    pub(super) fn release(&mut self) {
        self.held.clear();
    }

    pub(super) fn cpus(&self) -> Vec<usize> {
        self.chosen.clone()
    }
}

/// Writes `cpuinfo`, and the folder `cpu` for sysfs. They describe a machine with the unit's cores,
/// because some libraries ignore the CPU affinity. `host` is this machine's `/proc/cpuinfo`.
pub(super) fn describe(folder: &Path, app: NativeApp, host: &str) -> io::Result<()> {
    let (sysfs, last) = (folder.join("cpu"), app.cores - 1);
    let all = if last == 0 { "0\n".to_owned() } else { format!("0-{last}\n") };
    for cpu in 0..app.cores {
        let topology = sysfs.join(format!("cpu{cpu}/topology"));
        fs::create_dir_all(&topology)?;
        for name in ["core_id", "core_cpus_list", "thread_siblings_list"] {
            fs::write(topology.join(name), format!("{cpu}\n"))?;
        }
        fs::write(topology.join("core_siblings_list"), &all)?;
        fs::write(topology.join("physical_package_id"), "0\n")?;
    }
    for name in ["online", "possible", "present"] {
        fs::write(sysfs.join(name), &all)?;
    }
    fs::write(sysfs.join("kernel_max"), format!("{}\n", CpuSet::MAX_CPU - 1))?;
    fs::write(folder.join("cpuinfo"), cpuinfo(host, app))
}

fn cpuinfo(host: &str, app: NativeApp) -> String {
    let is_shown = |flag: &&str| {
        !app.is_pinned || !["avx512", "avx10", "amx", "avx_"].iter().any(|it| flag.starts_with(it))
    };
    let line = |cpu: u16, line: &str| {
        let (key, value) = line.split_once(':').unwrap_or((line, ""));
        let value = match key.trim() {
            "processor" | "core id" | "apicid" | "initial apicid" => cpu.to_string(),
            "cpu cores" | "siblings" => app.cores.to_string(),
            _ => value.split_whitespace().filter(is_shown).collect::<Vec<_>>().join(" "),
        };
        format!("{key}: {value}\n")
    };
    let first = || host.lines().take_while(|line| !line.is_empty());
    (0..app.cores).map(|cpu| first().map(|it| line(cpu, it)).collect::<String>() + "\n").collect()
}

#[cfg(test)]
mod tests {
    use manyhands_core::internal::Isa;

    use super::*;

    #[test]
    fn cpuinfo_lists_the_units_cores_and_a_pinned_unit_sees_no_avx512() {
        let host = "processor\t: 0\ncpu cores\t: 16\nflags\t: avx2 avx512f fma\n\nprocessor\t: 1\n";
        let app = NativeApp { cores: 2, isa: Isa::X86_64, is_pinned: true };
        let one = |cpu| format!("processor\t: {cpu}\ncpu cores\t: 2\nflags\t: avx2 fma\n\n");
        assert_eq!(cpuinfo(host, app), one(0) + &one(1));
        assert!(cpuinfo(host, NativeApp { is_pinned: false, ..app }).contains("avx512f"));
    }
}
