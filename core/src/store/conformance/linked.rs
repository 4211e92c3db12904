//! Conformance cases for accounts with codes and with several hosts.

use super::Fixture;
use super::rows::{host, put_host, volunteer};
use crate::base::digest::Digest;
use crate::base::id::{HostId, VolunteerId};
use crate::base::time::Timestamp;
use crate::host::Host;
use crate::host::linked::LinkedAccount;
use crate::host::volunteer::Volunteer;
use crate::store::{StoreError, Write};

type Outcome = Result<(), StoreError>;

/// Both kinds of code find their volunteer, until they are removed.
pub fn volunteers_are_found_by_their_current_codes(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let [link, recovery] = [1, 2].map(|byte| Digest([byte; 32]));
    let codes = (Some((link, Timestamp(9))), Some(recovery));
    let ada = Volunteer { link: codes.0, recovery: codes.1, ..volunteer(1, None) };
    store.apply([ada.clone(), volunteer(2, None)].map(Write::PutVolunteer).to_vec())?;
    for code in [link, recovery] {
        assert_eq!(store.volunteer_by_code(&code)?, Some(ada.clone()));
    }
    let merged = Volunteer { merged_into: Some(VolunteerId(2)), ..volunteer(1, None) };
    store.apply(vec![Write::PutVolunteer(merged.clone())])?;
    assert_eq!(store.volunteer(merged.id)?, Some(merged));
    for code in [link, recovery] {
        assert_eq!(store.volunteer_by_code(&code)?, None);
    }
    Ok(())
}

/// A merge moves a host to another list, but does not change the volunteer it enrolled under.
pub fn linked_hosts_are_listed_under_their_owner(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let [owner, alias] = [7, 8].map(VolunteerId);
    let before = Host { volunteer: alias, ..host(1, &[]) };
    let (volunteers, banned) = (vec![owner, alias], vec![HostId(2)]);
    let linked = LinkedAccount { volunteers, banned, locked_until: Timestamp(5) };
    let after = Host { linked: Some(Box::new(linked)), ..before.clone() };
    store.apply(vec![put_host(before)])?;
    store.apply(vec![put_host(after.clone())])?;
    assert_eq!((store.hosts_of(owner, 9)?, store.hosts_of(alias, 9)?), (vec![after.id], vec![]));
    assert_eq!(store.host(after.id)?, Some(after));
    Ok(())
}
