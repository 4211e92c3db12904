//! Released paths of modules that have moved to other crates.

pub use manyhands_net::{link, mdns as lan};
pub use manyhands_os::{advice, disk};

/// Now `manyhands_net::http_server` and [`crate::site`].
pub mod pages {
    pub use manyhands_net::http_server::*;

    pub use crate::site::{is_link, login};
}
