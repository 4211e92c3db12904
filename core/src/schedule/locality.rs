//! Locality scheduling: tracks which hosts have which input files.
//!
//! This state only guides the choice of unstarted units, so it lives in bounded memory. Lost
//! entries are rediscovered from the unit rows, or the units are leased in job order instead. See
//! `engine/LOCALITY.md` for the invariants.

use std::collections::{BTreeMap, VecDeque};

use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::JOBS_OPEN_MAX;

/// Maximum number of files tracked per host, over all jobs.
pub const FILES_PER_HOST_MAX: usize = 16;

/// Maximum number of successors tracked per host: released units whose input it has computed.
const SUCCESSORS_PER_HOST_MAX: usize = 64;

/// Maximum number of hosts tracked.
const HOSTS_MAX: usize = 65_536;

/// Maximum number of files with a cursor, over all jobs.
const FILES_MAX: usize = 131_072;

/// A job and the index of one of its input files.
type File = (JobId, u32);

/// The input files that hosts have, and each file's next unstarted unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Locality {
    /// The files of the units leased to each host, newest last.
    hosts: BTreeMap<HostId, Vec<File>>,
    /// The released units whose input each host has computed, newest last.
    successors: BTreeMap<HostId, VecDeque<UnitId>>,
    /// For each file, the position among its units at which the search for unstarted ones resumes.
    cursors: BTreeMap<File, u32>,
    /// For each job, the next file in round-robin order.
    round_robin: BTreeMap<JobId, u32>,
}

impl Locality {
    /// Records that the host was leased a unit that reads this file.
    pub fn record_file(&mut self, host: HostId, job: JobId, file: u32) {
        let files = self.hosts.entry(host).or_default();
        files.retain(|entry| *entry != (job, file));
        files.push((job, file));
        if files.len() > FILES_PER_HOST_MAX {
            files.remove(0);
        }
        if self.hosts.len() > HOSTS_MAX {
            self.hosts.pop_first();
        }
    }

    /// Removes all entries of the host.
    pub fn forget(&mut self, host: HostId) {
        self.hosts.remove(&host);
        self.successors.remove(&host);
    }

    /// Records that the host has computed the largest input of a released unit.
    pub fn record_successor(&mut self, host: HostId, unit: UnitId) {
        let units = self.successors.entry(host).or_default();
        if !units.contains(&unit) {
            units.push_back(unit);
        }
        if units.len() > SUCCESSORS_PER_HOST_MAX {
            units.pop_front();
        }
        if self.successors.len() > HOSTS_MAX {
            self.successors.pop_first();
        }
    }

    /// Records that the unit has started.
    pub fn forget_successor(&mut self, host: HostId, unit: UnitId) {
        if let Some(units) = self.successors.get_mut(&host) {
            units.retain(|entry| *entry != unit);
        }
    }

    /// The indexes of the job's units whose input the host has computed, in ascending order.
    #[must_use]
    pub fn successors(&self, host: HostId, job: JobId) -> Vec<u32> {
        let units = self.successors.get(&host).into_iter().flatten();
        let mut indexes: Vec<u32> = units.filter(|it| it.job == job).map(|it| it.index).collect();
        indexes.sort_unstable();
        indexes
    }

    /// The job's files that the host was leased units of, newest first.
    #[must_use]
    pub fn files(&self, host: HostId, job: JobId) -> Vec<u32> {
        let files = self.hosts.get(&host).into_iter().flatten().rev();
        files.filter(|(file_job, _)| *file_job == job).map(|(_, file)| *file).collect()
    }

    /// The position among the file's units at which to resume the search for unstarted ones.
    #[must_use]
    pub fn next_unit(&self, job: JobId, file: u32) -> u32 {
        self.cursors.get(&(job, file)).copied().unwrap_or(0)
    }

    /// Records that the file's units before position `nth` need not be examined again.
    pub fn advance_cursor(&mut self, job: JobId, file: u32, nth: u32) {
        let entry = self.cursors.entry((job, file)).or_default();
        *entry = nth.max(*entry);
        if self.cursors.len() > FILES_MAX {
            self.cursors.pop_first();
        }
    }

    /// Returns the job's next file in round-robin order, out of `files`.
    pub fn next_file(&mut self, job: JobId, files: u32) -> u32 {
        let next = self.round_robin.entry(job).or_default();
        let file = *next % files.max(1);
        *next = (file + 1) % files.max(1);
        if self.round_robin.len() > JOBS_OPEN_MAX {
            self.round_robin.pop_first();
        }
        file
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const JOB: JobId = JobId(7);

    #[test]
    fn only_the_newest_files_of_a_host_are_tracked() {
        let mut locality = Locality::default();
        let host = HostId(1);
        locality.record_file(host, JobId(6), 99);
        (0..20).chain([10]).for_each(|file| locality.record_file(host, JOB, file));
        let files = locality.files(host, JOB);
        assert_eq!(files.len(), FILES_PER_HOST_MAX);
        assert_eq!(files[..3], [10, 19, 18]);
        assert_eq!(locality.files(host, JobId(6)), []);
        assert_eq!(locality.files(HostId(2), JOB), []);
    }

    #[test]
    fn oldest_entries_are_evicted_at_the_limits() {
        let mut locality = Locality::default();
        for n in 0..=HOSTS_MAX as u64 {
            locality.record_file(HostId(n), JOB, 0);
        }
        assert_eq!(locality.files(HostId(0), JOB), []);
        assert_eq!(locality.files(HostId(1), JOB), [0]);
        for n in 0..=u32::try_from(FILES_MAX).unwrap() {
            locality.advance_cursor(JOB, n, 5);
        }
        assert_eq!((locality.next_unit(JOB, 0), locality.next_unit(JOB, 1)), (0, 5));
        for n in 0..=JOBS_OPEN_MAX as u64 {
            locality.next_file(JobId(n), 3);
        }
        assert_eq!(locality.next_file(JobId(1), 3), 1);
        assert_eq!(locality.round_robin.len(), JOBS_OPEN_MAX);
    }

    #[test]
    fn cursor_never_moves_back_and_round_robin_wraps() {
        let mut locality = Locality::default();
        locality.advance_cursor(JOB, 3, 5);
        locality.advance_cursor(JOB, 3, 2);
        assert_eq!(locality.next_unit(JOB, 3), 5);
        let files: Vec<u32> = (0..5).map(|_| locality.next_file(JOB, 2)).collect();
        assert_eq!(files, [0, 1, 0, 1, 0]);
    }
}
