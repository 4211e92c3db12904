//! Module paths and type names of earlier releases. New code does not use them.

pub use crate::account::{invite, quota as terms, rank};
pub use crate::api::{
    audit_log as act, command, effect, poll_backoff as unseen, refusal, reply, settings,
};
pub use crate::base::{
    address_block as block, backoff, digest, filesystem as disk, id, key, limits, path, quantity,
    size, splitmix as mix, text, time,
};
pub use crate::credit::{badge, ledger};
pub use crate::host::{availability as outlook, lease, volunteer};
pub use crate::job::{
    file_axis, manifest, order, output_layout as layout, policy, private, requirement, retention,
    shape,
};
pub use crate::schedule::{estimate, forecast, host_tracker as crowd, locality};
#[cfg(feature = "model")]
pub use crate::store::invariant;
pub use crate::trust::{job_stats as part, statement};
pub use crate::unit::{dispute, party, replica, results, transition, validate};

pub mod agent {
    pub use crate::worker::*;

    pub mod share {
        pub use crate::schedule::share::*;
    }
}

pub mod work_unit {
    pub use crate::unit::*;
}
