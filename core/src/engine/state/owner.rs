//! Loads a volunteer's account with all its hosts, and checks whether it may grow.

use crate::api::refusal::{LinkError, Refusal};
use crate::base::digest::Digest;
use crate::base::id::VolunteerId;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::host::Host;
use crate::host::linked::{LINKED_MAX, LinkedAccount};
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError, Write};

/// The maximum number of hosts that a code adds to an account within [`RATE_PERIOD`].
const ADDED_MAX: usize = 30;
const RATE_PERIOD: Span = Span::hours(1);

/// A volunteer who was not merged into another, with the hosts that are not erased.
#[derive(Debug)]
pub(crate) struct Owner {
    pub(crate) volunteer: Volunteer,
    /// Has more than [`LINKED_MAX`] entries only if the operator's invites created that many.
    pub(crate) hosts: Vec<Host>,
}

impl Owner {
    /// Loads the account that a volunteer is part of.
    pub(crate) fn load(store: &dyn Store, id: VolunteerId) -> Result<Self, StoreError> {
        let read = |id| {
            let missing = || StoreError::Missing { what: format!("volunteer {id}") };
            store.volunteer(id)?.ok_or_else(missing)
        };
        let volunteer = read(id)?;
        let volunteer = volunteer.merged_into.map_or(Ok(volunteer), read)?;
        Ok(Self { hosts: store.load_hosts_of(volunteer.id, LINKED_MAX + 1)?, volunteer })
    }

    /// Loads the account of the host with this key, unless that host is erased.
    pub(crate) fn of_host(store: &dyn Store, key: &Key) -> Result<Option<Self>, StoreError> {
        let host = store.host_by_key(key)?.filter(|host| !host.is_forgotten());
        host.map(|host| Self::load(store, host.owner())).transpose()
    }

    /// Loads the account that has this code.
    pub(crate) fn of_code(store: &dyn Store, code: &Digest) -> Result<Option<Self>, StoreError> {
        store.volunteer_by_code(code)?.map(|it| Self::load(store, it.id)).transpose()
    }

    /// The state that a new host of the account starts with. A pardon applies to one host only, so
    /// this has the bans that any host has.
    pub(crate) fn linked(&self) -> Option<Box<LinkedAccount>> {
        let copies = self.hosts.iter().filter_map(|host| host.linked.as_ref());
        copies.max_by_key(|linked| linked.banned.len()).cloned()
    }

    /// Checks that no host is penalised, since a new key must not replace such a host.
    pub(crate) fn check_unblocked(&self, now: Timestamp) -> Result<(), Refusal> {
        // A pardon of any host unlocks the account.
        let has_lock = |host: &Host| host.linked.as_ref().is_some_and(|it| it.locked_until > now);
        let is_locked = !self.hosts.is_empty() && self.hosts.iter().all(has_lock);
        match is_locked || self.hosts.iter().any(Host::is_penalised) {
            true => Err(Refusal::Link(LinkError::Blocked)),
            false => Ok(()),
        }
    }

    /// Checks that there is space for `count` more hosts.
    pub(crate) fn check_space(&self, count: usize) -> Result<(), Refusal> {
        match self.hosts.len() + count > LINKED_MAX {
            true => Err(Refusal::Link(LinkError::Full)),
            false => Ok(()),
        }
    }

    /// Checks that `code` may add `count` hosts now, and consumes it if it is a link.
    pub(crate) fn redeem(
        &mut self,
        code: &Digest,
        count: usize,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        let link = self.volunteer.link.take_if(|(link, _)| link == code);
        if link.is_some_and(|(_, expires_at)| expires_at <= now) {
            return Err(Refusal::Link(LinkError::Expired));
        }
        self.check_unblocked(now)?;
        self.check_space(count)?;
        let recent = self.hosts.iter().filter(|host| now.since(host.enrolled_at) < RATE_PERIOD);
        if recent.count() >= ADDED_MAX { Err(Refusal::Link(LinkError::TooFast)) } else { Ok(()) }
    }

    pub(crate) fn into_writes(self) -> Vec<Write> {
        let hosts = self.hosts.into_iter().map(|host| Write::PutHost(Box::new(host)));
        hosts.chain([Write::PutVolunteer(self.volunteer)]).collect()
    }
}
