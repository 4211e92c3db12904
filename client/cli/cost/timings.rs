//! A cache of the unit times that `check` has measured, so that `submit` need not run a unit.

use std::fs;
use std::path::PathBuf;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_os::{disk, user_cache};
use serde::{Deserialize, Serialize};

/// When there are more entries, the oldest are dropped.
const ENTRIES_MAX: usize = 256;

/// The total CPU time of some units of a job.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct UnitTime {
    pub(crate) units: usize,
    pub(crate) sandbox_ms: u64,
    pub(crate) native_ms: Option<u64>,
}

/// The time from the last check of a job with the same program and the same first unit.
pub(crate) fn get(job: &Manifest) -> Option<UnitTime> {
    let key = key(job)?;
    entries()?.into_iter().find(|entry| entry.0 == key).map(|entry| entry.1)
}

/// Stores a time. An error only causes a cache miss.
pub(crate) fn put(job: &Manifest, time: UnitTime) -> Option<()> {
    let (key, path) = (key(job)?, path()?);
    let others = entries().into_iter().flatten().filter(|entry| entry.0 != key);
    let entries: Vec<_> =
        [(key.clone(), time)].into_iter().chain(others).take(ENTRIES_MAX).collect();
    fs::create_dir_all(path.parent()?).ok()?;
    disk::replace(&path, &serde_json::to_vec(&entries).ok()?).ok()
}

/// Inputs count by size, because `check` encrypts private ones with another key than `submit`.
fn key(job: &Manifest) -> Option<String> {
    let unit = job.unit(0)?;
    let inputs = unit.inputs.iter().map(|(_, input)| input).chain(&unit.stdin);
    let sizes: Vec<u64> = inputs.map(|input| input.bytes).collect();
    let parts = (job.draft().app.module.to_string(), &unit.args, &unit.env, sizes);
    Some(Digest::of(&serde_json::to_vec(&parts).ok()?).to_string())
}

fn path() -> Option<PathBuf> {
    Some(user_cache::folder("timings")?.join("units.json"))
}

/// The keys and times, newest first.
fn entries() -> Option<Vec<(String, UnitTime)>> {
    serde_json::from_slice(&fs::read(path()?).ok()?).ok()
}
