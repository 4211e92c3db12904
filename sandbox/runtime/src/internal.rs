//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use crate::unit::{GuestEnvironment, Unit};

impl Unit {
    /// The guest's environment variables and output patterns, if its sandbox profile has them.
    pub fn environment(&self) -> Option<&GuestEnvironment> {
        self.furniture.as_ref()
    }

    /// The guest environment, for changing it.
    pub fn environment_mut(&mut self) -> &mut Option<GuestEnvironment> {
        &mut self.furniture
    }
}
