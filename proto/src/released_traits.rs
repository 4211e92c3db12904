//! `Eq` and `Hash` for released messages. prost stops deriving them once a message has a repeated
//! message field.

use std::hash::{Hash, Hasher};

use prost::Message as _;

use crate::v1;

/// The messages must have no floats and no maps, so that equal values have equal encodings.
macro_rules! hash_by_encoding {
    ($($message:ty),*) => {$(
        impl Eq for $message {}

        impl Hash for $message {
            fn hash<H: Hasher>(&self, state: &mut H) {
                self.encode_to_vec().hash(state);
            }
        }
    )*};
}

hash_by_encoding!(v1::axis::Table, v1::dependency::Previous);
