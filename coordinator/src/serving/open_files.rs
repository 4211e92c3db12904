//! Raises the limit on open files, since every connected host needs one.

use manyhands_net::link::Bounds;

use crate::config::Config;

/// Descriptors that connections must leave for databases, blobs and listeners.
const RESERVED: usize = 1_024;

/// Connections for scientists and operators, in addition to those for hosts.
const CLIENTS: usize = 1_024;

/// Raises the limit, and returns how many connections it allows. Warns if that is fewer than
/// `limits.hosts`.
pub(crate) fn connections_max(config: &Config) -> usize {
    let hosts = usize::try_from(config.limits.hosts_max).unwrap_or(usize::MAX);
    let needed = hosts.saturating_add(CLIENTS).max(Bounds::default().connections_max);
    let reserved = RESERVED + config.site.as_ref().map_or(0, |_| manyhands_site::CONNECTIONS_MAX);
    // Transfers of blobs take a second file each.
    let Some(limit) = raise(needed.saturating_mul(2).saturating_add(reserved)) else {
        return needed;
    };
    let allowed = limit - reserved.min(limit / 4);
    if allowed < hosts {
        tracing::warn!(
            "the limit of {limit} open files allows {allowed} connections, but `limits.hosts` is \
             {hosts}: raise the open-file limit with `ulimit -n` or LimitNOFILE="
        );
    }
    needed.min(allowed)
}

/// Raises the soft limit towards `needed`, and returns it.
#[cfg(unix)]
fn raise(needed: usize) -> Option<usize> {
    use nix::sys::resource::{Resource, getrlimit, setrlimit};

    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).ok()?;
    let mut target = hard.min(needed.try_into().ok()?);
    // macOS refuses more than `kern.maxfilesperproc`, whatever the hard limit is.
    while target > soft && setrlimit(Resource::RLIMIT_NOFILE, target, hard).is_err() {
        target /= 2;
    }
    Some(target.max(soft).try_into().unwrap_or(usize::MAX))
}

#[cfg(not(unix))]
fn raise(_wanted: usize) -> Option<usize> {
    None
}
