//! The rules for hosts that are browser tabs. `engine/QUORUM.md` gives the reasons.

use crate::base::address_block::AddressBlock;
use crate::base::time::Span;

/// The address block of all anonymous tabs, so that they share one vote. It is a multicast prefix,
/// so no connection comes from it.
pub const ANONYMOUS: AddressBlock = AddressBlock::V6([0xff; 6]);

/// How long a closed tab keeps its leases: enough to reload the page.
pub const CLOSED_GRACE: Span = Span::seconds(5);

/// The maximum number of slots in a tab.
pub const SLOTS_MAX: u32 = 16;

/// The maximum memory of one slot.
pub const MEMORY_BYTES_MAX: u64 = 1 << 30;

/// The maximum size of a tab's downloads for one unit, and of each of its uploads.
pub const TRANSFER_BYTES_MAX: u64 = 256 << 20;
