//! This file only maps the public names of earlier releases to the current ones. New code does not
//! use the old names.

mod methods;

pub use crate::account::{invite, rank};
pub use crate::api::{command, effect, refusal, reply, settings};
pub use crate::base::{
    backoff, digest, filesystem as disk, id, key, limits, path, quantity, size, splitmix as mix,
    text, time,
};
pub use crate::credit::{badge, ledger};
pub use crate::host::{lease, volunteer};
pub use crate::job::{
    file_axis, manifest, order, output_layout as layout, policy, private, requirement, retention,
};
pub use crate::schedule::{estimate, forecast, locality};
#[cfg(feature = "model")]
pub use crate::store::invariant;
pub use crate::trust::statement;
pub use crate::unit::{dispute, party, replica, results, transition, validate};

pub mod act {
    pub use crate::api::audit_log::{AuditLogEntry as Act, *};
}

pub mod agent {
    pub use crate::worker::*;

    pub mod share {
        pub use crate::schedule::share::{QueuePosition as Place, *};
    }
}

pub mod block {
    pub use crate::base::address_block::{AddressBlock as Block, *};
}

pub mod crowd {
    pub use crate::schedule::host_tracker::{HostTracker as Crowd, PendingReplica as Awaited, *};
}

pub mod outlook {
    pub use crate::host::availability::{AvailabilityForecast as Outlook, *};
}

pub mod part {
    pub use crate::trust::job_stats::{HostJobStats as Part, *};
}

pub mod shape {
    pub use crate::job::shape::{GridAxis as Place, *};
}

pub mod terms {
    pub use crate::account::quota::{Quota as Terms, *};
}

pub mod unseen {
    pub use crate::api::poll_backoff::{PollBackoff as Looking, *};
}

pub mod work_unit {
    pub use crate::unit::{AuditAssignment as Turn, *};
}
