//! Reads the cores and memory that a cluster scheduler allotted to this process from its
//! environment.
//!
//! Cgroups and CPU sets are detected elsewhere, but not every scheduler enforces its allotment.

use std::path::Path;

/// The allotted resources. A field is `None` if no scheduler specifies it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Allotment {
    pub(super) cores: Option<u32>,
    pub(super) memory_bytes: Option<u64>,
}

/// Schedulers count memory in MiB.
const MIB: u64 = 1 << 20;

/// The size limit for an HTCondor machine ad.
const AD_BYTES_MAX: u64 = 1 << 20;

impl Allotment {
    /// Reads the allotment. `variable` looks up an environment variable.
    pub(super) fn from_env(variable: impl Fn(&str) -> Option<String>) -> Self {
        let ad = variable("_CONDOR_MACHINE_AD").and_then(|path| read_ad(Path::new(&path)));
        let condor = ad.map_or_else(Self::default, |ad| Self::condor(&ad));
        let slurm = Self::slurm(&|name| variable(name)?.trim().parse().ok());
        Self {
            cores: min_known(slurm.cores, condor.cores),
            memory_bytes: min_known(slurm.memory_bytes, condor.memory_bytes),
        }
    }

    /// Reads Slurm's [variables], treating one worker as one task. Memory 0 means the entire node.
    ///
    /// [variables]: https://slurm.schedmd.com/sbatch.html#SECTION_OUTPUT-ENVIRONMENT-VARIABLES
    fn slurm(number: &impl Fn(&str) -> Option<u64>) -> Self {
        let cores = number("SLURM_CPUS_PER_TASK").or_else(|| number("SLURM_CPUS_ON_NODE"));
        let from_cores = || number("SLURM_MEM_PER_CPU")?.checked_mul(cores?);
        let memory = number("SLURM_MEM_PER_NODE").or_else(from_cores).filter(|n| *n > 0);
        Self {
            cores: cores.and_then(|n| n.try_into().ok()).filter(|n| *n > 0),
            memory_bytes: memory.and_then(|n| n.checked_mul(MIB)),
        }
    }

    /// Parses an HTCondor [machine ad], which has a `Name = value` line per attribute.
    ///
    /// [machine ad]: https://htcondor.readthedocs.io/en/latest/users-manual/env-of-job.html
    fn condor(ad: &str) -> Self {
        let number = |attribute: &str| {
            ad.lines().find_map(|line| {
                let (name, value) = line.split_once('=')?;
                let is_match = name.trim().eq_ignore_ascii_case(attribute);
                is_match.then(|| value.trim().parse::<u64>().ok())?
            })
        };
        Self {
            cores: number("Cpus").and_then(|n| n.try_into().ok()).filter(|n| *n > 0),
            memory_bytes: number("Memory").filter(|n| *n > 0).and_then(|n| n.checked_mul(MIB)),
        }
    }
}

fn read_ad(path: &Path) -> Option<String> {
    let is_small = path.metadata().is_ok_and(|metadata| metadata.len() <= AD_BYTES_MAX);
    is_small.then(|| std::fs::read_to_string(path).ok())?
}

/// Returns the minimum of the values that are `Some`.
pub(super) fn min_known<T: Ord>(a: Option<T>, b: Option<T>) -> Option<T> {
    a.into_iter().chain(b).min()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn read(variables: &[(&str, &str)]) -> (Option<u32>, Option<u64>) {
        let variables: BTreeMap<&str, &str> = variables.iter().copied().collect();
        let allotment =
            Allotment::from_env(|name| variables.get(name).map(|value| (*value).to_owned()));
        (allotment.cores, allotment.memory_bytes)
    }

    #[test]
    fn slurm_variables_are_read() {
        assert_eq!(read(&[]), (None, None));
        let on_node = ("SLURM_CPUS_ON_NODE", "8");
        assert_eq!(read(&[on_node]), (Some(8), None));
        let task = ("SLURM_CPUS_PER_TASK", "3");
        assert_eq!(read(&[on_node, task]), (Some(3), None));
        assert_eq!(read(&[task, ("SLURM_MEM_PER_CPU", "1000")]), (Some(3), Some(3_000 << 20)));
        assert_eq!(read(&[("SLURM_MEM_PER_NODE", "4096")]), (None, Some(4 << 30)));
        assert_eq!(read(&[("SLURM_MEM_PER_NODE", "0")]), (None, None), "0 means no limit");
        assert_eq!(read(&[("SLURM_CPUS_PER_TASK", "all")]), (None, None));
    }

    #[test]
    fn htcondor_machine_ad_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(".machine.ad");
        let text = "Activity = \"Idle\"\nCpus = 4\nDetectedCpus = 64\nMemory = 2048\n\
                    MemoryUsage = 7 * 8\n";
        std::fs::write(&path, text).unwrap();
        let ad = ("_CONDOR_MACHINE_AD", path.to_str().unwrap());
        assert_eq!(read(&[ad]), (Some(4), Some(2 << 30)));
        let nested = read(&[ad, ("SLURM_CPUS_ON_NODE", "2")]);
        assert_eq!(nested, (Some(2), Some(2 << 30)), "the lower limit applies");
        std::fs::write(&path, "Cpus = 0\nMemory = undefined\n").unwrap();
        assert_eq!(read(&[ad]), (None, None));
        assert_eq!(read(&[("_CONDOR_MACHINE_AD", "/nowhere")]), (None, None));
    }
}
