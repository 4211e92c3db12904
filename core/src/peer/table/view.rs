//! A read-only view of the peer table, for status output.

use super::super::address::PeerAddress;
use super::entry::Source;
use super::{Name, Table};
use crate::base::time::Timestamp;
use crate::internal::FromAnnouncement;

/// How a host learned of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provenance {
    /// From a record or a LAN announcement.
    Told(Source),
    /// From disk: the host connected to the peer before its last restart.
    Remembered,
}

/// Summary of a known peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerInfo {
    /// The peer's key and address scope.
    pub name: Name,
    /// How this host learned of the peer.
    pub why: Provenance,
    /// The address of the last successful dial, or else an advertised one.
    pub address: Option<PeerAddress>,
    /// The time of the last successful dial.
    pub linked_at: Option<Timestamp>,
    /// Failed dials since the last success.
    pub failures: u32,
}

impl Table {
    /// All known peers.
    pub fn peers(&self) -> impl Iterator<Item = PeerInfo> {
        self.entries.iter().map(|(name, entry)| {
            let advertised = entry.announced.or_else(|| entry.addresses().first().copied());
            let why = if entry.is_restored {
                Provenance::Remembered
            } else {
                FromAnnouncement(entry.source)
            };
            PeerInfo {
                name: *name,
                why,
                address: entry.last_dial.map(|dial| dial.address).or(advertised),
                linked_at: entry.last_dial.map(|dial| dial.at),
                failures: entry.failures,
            }
        })
    }
}
