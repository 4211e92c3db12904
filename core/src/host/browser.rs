//! The rules for hosts that are browser tabs. `engine/QUORUM.md` gives the reasons.

use crate::base::address_block::AddressBlock;
use crate::base::time::Span;

/// The block of all anonymous tabs, which makes them one party. It is a multicast prefix, so no
/// connection comes from it.
pub const ANONYMOUS: AddressBlock = AddressBlock::V6([0xff; 6]);

/// How long a closed tab keeps its leases: enough to reload the page.
pub const CLOSED_GRACE: Span = Span::seconds(5);

/// The most slots of a tab.
pub const SLOTS_MAX: u32 = 16;

/// The most memory of one of its slots.
pub const MEMORY_BYTES_MAX: u64 = 1 << 30;

/// The most bytes that a tab downloads for one unit, and the size of its largest upload.
pub const TRANSFER_BYTES_MAX: u64 = 256 << 20;
