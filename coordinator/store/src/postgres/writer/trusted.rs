//! A sample of trusted hosts. Every lease request for a job with a confidence checks that enough
//! trusted hosts exist, and the sample usually proves this without a query.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::Host;

const HOSTS_MAX: usize = 256;

/// The current state of recently written hosts.
#[derive(Debug, Default)]
pub(super) struct TrustedSample(BTreeMap<HostId, Sampled>);

#[derive(Debug)]
struct Sampled {
    compared: u32, // results that count toward probation
    seen_at: Timestamp,
    volunteer: VolunteerId,
    block: Option<AddressBlock>,
}

impl TrustedSample {
    pub(super) fn put(&mut self, host: &Host) {
        let Host { id, seen_at, block, .. } = *host;
        let volunteer = host.owner();
        let compared = host.trust().compared;
        if compared == 0 {
            self.0.remove(&id);
            return;
        }
        self.0.insert(id, Sampled { compared, seen_at, volunteer, block });
        if self.0.len() > HOSTS_MAX
            && let Some((&oldest, _)) = self.0.iter().min_by_key(|(_, host)| host.seen_at)
        {
            self.0.remove(&oldest);
        }
    }

    /// Whether the sample has `limit` matching hosts of distinct volunteers and address blocks.
    pub(super) fn covers(&self, compared_min: u32, seen_since: Timestamp, limit: usize) -> bool {
        let mut volunteers = BTreeSet::new();
        let mut blocks = BTreeSet::new();
        let hosts = self.0.iter();
        hosts.filter(|(_, it)| it.compared >= compared_min && it.seen_at >= seen_since).any(
            |(id, host)| {
                volunteers.insert(host.volunteer);
                blocks.insert(host.block.ok_or(*id));
                volunteers.len().min(blocks.len()) >= limit
            },
        )
    }
}
