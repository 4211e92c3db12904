//! Only maps the public names of earlier releases to the current ones. New code does not use them.

pub use super::{
    CoordinatorLocator as Whereabouts, DialTarget as Place, PeerExchange as Naming,
    Rejection as Unheard,
};

#[doc(hidden)]
pub mod naming {
    pub use crate::peer::peer_exchange::{
        PeerExchange as Naming, RESPONSE_INTERVAL as NAMED_EVERY,
    };
}
#[doc(hidden)]
pub mod whereabouts {
    pub use crate::peer::locator::{CoordinatorLocator as Whereabouts, DialTarget as Place, *};
}
