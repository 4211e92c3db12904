//! Basic values that every other module uses: identifiers, time, digests, keys, bounds and their
//! text forms.

pub mod address_block;
pub mod backoff;
pub(crate) mod counter;
pub mod digest;
pub mod filesystem;
pub(crate) mod group;
pub mod id;
pub mod key;
pub mod limits;
pub(crate) mod natural;
pub mod path;
pub mod plural;
pub mod quantity;
pub mod size;
pub mod splitmix;
pub(crate) mod steady_clock;
pub mod text;
pub mod time;
pub(crate) mod uptime;
pub mod windows_names;
