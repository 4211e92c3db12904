//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

pub use manyhands_wasm::internal::HOST_PREFIX;

pub use crate::tuning::products::{DOUBLES_FLAG, add_product_forms};
