//! What the host hears of others, and what of that it keeps.

use super::super::address::{PeerAddress, Reach};
use super::super::record::{RecordError, SignedRecord, Witness};
use super::capacity::SUBNET_MAX;
use super::entry::{Entry, Source};
use super::{Name, Table};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// What became of a record that was heard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// A peer that was not known.
    New,
    /// A newer record of one that was.
    Newer,
    /// The same record; perhaps with more witnesses.
    Same,
}

/// Why a record is not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unheard {
    /// It does not count here or now.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// It is the host's own.
    #[error("it is this host's own record")]
    Own,
    /// A stranger does not know what is on this network, but may want it dialled.
    #[error("addresses: are nearer than whoever told of them")]
    TooNear,
    /// A newer one is known, or another one of the same number.
    #[error("seq: is {seq} where {known} is known")]
    Replayed {
        /// Of the newest record that is known.
        known: u64,
        /// Of this one.
        seq: u64,
    },
    /// Nobody who is believed says that the peer answers there.
    #[error("witnesses: nobody who is believed here was answered at any of its addresses")]
    Unvouched,
    /// So many peers of one subnet are known already.
    #[error("addresses: {SUBNET_MAX} peers of one subnet are known already")]
    SubnetFull,
    /// The sources of this kind fill all that they may, and none has more than this one.
    #[error("there is no room for more of what this source tells")]
    Full,
}

impl Table {
    /// A record was heard over a link that comes from as far as `link`. Its signatures are checked.
    ///
    /// # Errors
    /// Why it is not kept. What was known stays.
    pub fn hear(
        &mut self,
        heard: SignedRecord,
        source: Source,
        link: Reach,
        now: Timestamp,
    ) -> Result<Heard, Unheard> {
        let record = heard.record();
        record.check(&self.project, now)?;
        if *record.key() == self.own {
            return Err(Unheard::Own);
        }
        if record.reach() < link {
            return Err(Unheard::TooNear);
        }
        let name = Name { key: *record.key(), reach: record.reach() };
        let known = self.record(&name).map(SignedRecord::record);
        let is_same = known == Some(record);
        if let Some(known) = known.filter(|known| !is_same && record.seq() <= known.seq()) {
            return Err(Unheard::Replayed { known: known.seq(), seq: record.seq() });
        }
        let joined = self.joined(name, heard, now);
        if !joined.record().addresses().iter().any(|at| self.is_vouched(&joined, *at, now)) {
            return Err(Unheard::Unvouched);
        }
        if !is_same && !self.may_have(name, joined.record().addresses()) {
            return Err(Unheard::SubnetFull);
        }
        if let Some(entry) = self.entries.get_mut(&name) {
            entry.record = Some(joined);
            entry.heard_at = now;
            return Ok(if is_same { Heard::Same } else { Heard::Newer });
        }
        if !self.make_room(source) {
            return Err(Unheard::Full);
        }
        self.entries.insert(name, Entry::heard(joined, source, now));
        Ok(Heard::New)
    }

    /// A peer announced itself on this network. Nobody signed that: it is dialled once in a while and
    /// never passed on, until it has proved its key.
    ///
    /// # Errors
    /// Why it is not kept.
    pub fn sight(&mut self, key: Key, address: PeerAddress, now: Timestamp) -> Result<(), Unheard> {
        if key == self.own {
            return Err(Unheard::Own);
        }
        if address.reach() == Reach::World {
            // Whoever shouts on a LAN could aim its hosts at anybody.
            return Err(Unheard::Unvouched);
        }
        let name = Name { key, reach: address.reach() };
        if let Some(entry) = self.entries.get_mut(&name) {
            entry.sighting = Some(address);
            entry.heard_at = now;
            return Ok(());
        }
        if !self.has_room_on_lan(address) {
            return Err(Unheard::Full);
        }
        self.entries.insert(name, Entry::sighted(address, now));
        Ok(())
    }

    /// What was heard, with the witnesses of what was known of the same peer before.
    fn joined(&self, name: Name, heard: SignedRecord, now: Timestamp) -> SignedRecord {
        let counts = |witness: &Witness| self.counts(witness, now);
        let (mut joined, witnesses) = heard.stripped();
        // What is known comes first, so that nobody displaces it.
        if let Some(known) = self.record(&name) {
            joined.join(known.witnesses(), counts);
        }
        joined.join(&witnesses, counts);
        joined
    }
}
