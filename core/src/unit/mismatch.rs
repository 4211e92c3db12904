//! Describes how the results of a native unit differ.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::digest::Digest;
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// The number of files that a message names.
const NAMED_MAX: usize = 10;

/// The first difference between the votes that `counts` accepts, if there is one.
pub(crate) fn describe(unit: &WorkUnit, counts: impl Fn(&Replica) -> bool) -> Option<String> {
    let mut votes = unit.voters().filter(|it| counts(it) && it.class().is_some());
    let first = votes.next()?;
    let other = votes.find(|it| it.class() != first.class())?;
    let hosts = format!("hosts {} and {}", first.host.0, other.host.0);
    let failed = [first, other].into_iter().find_map(|it| Some((it.host.0, it.app_error()?)));
    if let Some((host, message)) = failed {
        return Some(format!("{hosts} ended differently; on host {host}, {message}"));
    }
    let (one, two) = (digests(first), digests(other));
    let names: BTreeSet<&str> = one.keys().chain(two.keys()).copied().collect();
    let differing = names.into_iter().filter(|name| one.get(name) != two.get(name));
    let mut named: Vec<String> = differing.map(|name| format!("`{name}`")).collect();
    if let Some(more @ 1..) = named.len().checked_sub(NAMED_MAX) {
        named.splice(NAMED_MAX.., [format!("and {more} more")]);
    }
    let files = if named.is_empty() { "their reports".to_owned() } else { named.join(", ") };
    Some(format!(
        "the results of {hosts} differ in {files}; seed the program and leave logs out of \
         `outputs`, or use `hosts` with a group that you trust"
    ))
}

fn digests(replica: &Replica) -> BTreeMap<&str, Digest> {
    replica.outputs().iter().map(|output| (output.name.as_str(), output.digest)).collect()
}
