//! What happens around the linker.

pub(crate) mod common_blocks;
mod debug_info;
pub(crate) mod output;
