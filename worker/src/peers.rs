//! Peer networking: discovers other workers and exchanges blobs with them.
//!
//! `manyhands_core::peer` decides which peers to trust and dial, and `manyhands_core::swarm`
//! decides what to send to whom. This module does the I/O, within the scope that the volunteer
//! chose: no peers, the local network, or the whole project.
//!
//! Peers are learned from the coordinator (`register`), from mDNS (`lan`) and from earlier runs
//! (`address_book`). During an outage they also exchange coordinator addresses (`lookup`) and lists
//! of finished self-assigned units (`commitments`).

mod address_book;
mod commitment_table;
mod commitments;
mod lan;
mod listener;
mod lookup;
mod register;
mod state;
mod tasks;
mod view;

pub(crate) use self::state::{PeerOptions, Peers};
pub use self::view::{BlobView, PeerView, PeersView, UploadView};
