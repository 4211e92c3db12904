//! Only maps the module paths of earlier releases to the crates that now contain them.

pub use manyhands_net::{link, mdns as lan};
pub use manyhands_os::{advice, disk};

/// Moved to `manyhands_net::http_server` and [`crate::site`].
pub mod pages {
    pub use manyhands_net::http_server::*;

    pub use crate::site::{is_link, login};
}
