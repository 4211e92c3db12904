//! The limit of open files. Every connected host takes one.

use manyhands_net::link::Bounds;

use crate::config::Config;
use crate::site::CONNECTIONS_MAX as SITE_CONNECTIONS_MAX;

/// Files for databases, blobs in transit and listeners. Connections must not use them up.
const RESERVED: usize = 1_024;

/// Connections of scientists and operators, beside those of hosts.
const CLIENTS: usize = 1_024;

/// Raises the limit, and returns how many connections it allows. Warns if that is fewer than
/// `limits.hosts`.
pub(crate) fn connections_max(config: &Config) -> usize {
    let hosts = usize::try_from(config.limits.hosts_max).unwrap_or(usize::MAX);
    let wanted = hosts.saturating_add(CLIENTS).max(Bounds::default().connections_max);
    let reserved = RESERVED + config.site.as_ref().map_or(0, |_| SITE_CONNECTIONS_MAX);
    // Transfers of blobs take a second file each.
    let Some(limit) = raise(wanted.saturating_mul(2).saturating_add(reserved)) else {
        return wanted;
    };
    let allowed = limit - reserved.min(limit / 4);
    if allowed < hosts {
        tracing::warn!(
            "the limit of {limit} open files allows {allowed} connections, and `limits.hosts` is \
             {hosts}: raise it with `ulimit -n` or LimitNOFILE="
        );
    }
    wanted.min(allowed)
}

/// Raises the soft limit towards `wanted`, and returns it.
#[cfg(unix)]
fn raise(wanted: usize) -> Option<usize> {
    use nix::sys::resource::{Resource, getrlimit, setrlimit};

    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).ok()?;
    let mut target = hard.min(wanted.try_into().ok()?);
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
