//! Conformance cases for erasing the data of hosts and volunteers.

#[doc(hidden)]
pub use erased_name_can_be_reused as a_name_that_is_given_up_is_free;

use super::Fixture;
use super::rows::{forgotten, host, invites, put_host, volunteer};
use crate::account::invite::{Invite, Role};
use crate::base::id::{HostId, VolunteerId};
use crate::host::Host;
use crate::store::{StoreError, Write};

type Outcome = Result<(), StoreError>;

/// A volunteer's hosts are listed in order, except forgotten ones.
pub fn hosts_of_a_volunteer_are_found_until_they_are_forgotten(
    fixture: &mut dyn Fixture,
) -> Outcome {
    let store = fixture.store();
    let owned = |volunteer, id| Host { volunteer: VolunteerId(volunteer), ..host(id, &[]) };
    let hosts = [owned(7, 4), owned(7, 1), owned(8, 2), owned(7, 3), forgotten(5, 7)];
    store.apply(hosts.map(put_host).to_vec())?;
    let ids = [1, 3, 4].map(HostId);
    assert_eq!(store.hosts_of(VolunteerId(7), 9)?, ids);
    assert_eq!(store.hosts_of(VolunteerId(7), 2)?, ids[..2]);
    store.apply(vec![put_host(forgotten(1, 7)), put_host(owned(8, 3))])?;
    assert_eq!(store.hosts_of(VolunteerId(7), 9)?, ids[2..]);
    assert_eq!(store.hosts_of(VolunteerId(8), 9)?, [2, 3].map(HostId));
    assert_eq!(store.hosts_of(VolunteerId(9), 9)?, []);
    Ok(())
}

/// An erased name matches no volunteer, and another volunteer can reuse it.
pub fn erased_name_can_be_reused(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let anonymous = volunteer(1, None);
    store.apply(vec![Write::PutVolunteer(volunteer(1, Some("Ada")))])?;
    store.apply(vec![Write::PutVolunteer(anonymous.clone())])?;
    assert_eq!(store.volunteer_by_name("Ada")?, None);
    assert_eq!(store.volunteer(VolunteerId(1))?, Some(anonymous));
    let next = volunteer(2, Some("Ada"));
    store.apply(vec![Write::PutVolunteer(next.clone())])?;
    assert_eq!(store.volunteer_by_name("Ada")?, Some(next));
    Ok(())
}

/// Only the invites with exactly that volunteer name are deleted.
pub fn invites_are_dropped_by_name(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let [ada, anonymous, scientist] = [0, 1, 2].map(|nth| invites().swap_remove(nth));
    let role = Role::Host { volunteer: Some("Ada L".to_owned()) };
    let other = Invite { token: crate::base::digest::Digest::of(b"other"), role, ..ada.clone() };
    let all = [ada.clone(), anonymous.clone(), scientist.clone(), other.clone()];
    store.apply(all.map(Write::PutInvite).to_vec())?;
    store.apply(vec![Write::DropInvites { volunteer: "Ada".to_owned() }])?;
    assert_eq!(store.invite(&ada.token)?, None);
    for retained in [anonymous, scientist, other] {
        assert_eq!(store.invite(&retained.token)?, Some(retained));
    }
    Ok(())
}
