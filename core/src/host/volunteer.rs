//! The person who owns one or more hosts.

use crate::base::id::VolunteerId;
use crate::base::time::Timestamp;

/// The owner of one or more hosts. A volunteer's credit is the sum over those hosts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Volunteer {
    /// The id.
    pub id: VolunteerId,
    /// The name in the volunteer's invites; `None` if the invite had no name.
    pub name: Option<String>,
    /// When their first host enrolled.
    pub joined_at: Timestamp,
}
