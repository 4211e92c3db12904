//! Offers work to waiting hosts, through the queue that the coordinator uses.

use manyhands_core::api::command::{Command, Request};
use manyhands_core::api::offers::Miss;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Leased, Reply};
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::worker::protocol::{Grant, Inbound, JobDescription};

use super::{Coordinator, Fault, Outgoing, confused};
use crate::message::Ending;

impl Coordinator {
    /// It is a host's turn: it gets one lease more than it wanted.
    pub(super) fn call(&mut self, host: HostId, now: Timestamp) -> Result<(), Fault> {
        let Some(place) = self.place(host) else { return Ok(()) };
        if self.session(place).host != Some(host) {
            return Ok(());
        }
        self.leave_line(place);
        let session = self.session(place);
        session.want = session.want.saturating_add(1);
        self.serve(place, now).map(drop)
    }

    /// A host that was served may have more of what it wanted.
    pub(super) fn refill(&mut self, host: HostId, now: Timestamp) -> Result<(), Fault> {
        let Some(place) = self.place(host) else { return Ok(()) };
        if self.session(place).host == Some(host) {
            self.leave_line(place);
            self.serve(place, now)?;
        }
        Ok(())
    }

    /// Offers about `count` leases to those who wait now.
    pub(super) fn offer(&mut self, count: u32, now: Timestamp) -> Result<(), Fault> {
        let mut offers = vec![self.waiting.offer(count)];
        while let Some(offer) = offers.pop() {
            let Some((place, part, rest)) = self.waiting.next(offer) else { continue };
            let granted = self.serve(place, now)?;
            offers.extend([rest.minus(granted.saturating_sub(part.share)), part.minus(granted)]);
        }
        Ok(())
    }

    /// A host looks again, if it still wants to.
    ///
    /// # Errors
    /// If the engine does what it must not.
    pub fn look(&mut self, place: u32, now: Timestamp) -> Result<(), Fault> {
        if self.polls.get(&place) == Some(&now) {
            self.leave_line(place);
            self.serve(place, now)?;
        }
        self.do_effects(now)
    }

    /// Asks the engine for what a host wants until it gets no more, and lets it wait if that was not
    /// enough. Returns how many leases it got.
    pub(super) fn serve(&mut self, place: u32, now: Timestamp) -> Result<u32, Fault> {
        let mut sum: u32 = 0;
        loop {
            let before = sum;
            let asks_again = match self.ask(place, now)? {
                None => false,
                Some((host, leased)) => {
                    sum = sum.saturating_add(self.granted(place, &leased));
                    let (miss, is_served) =
                        (Miss::new(self.waiting.epoch(), &leased), leased.is_served);
                    if sum > before {
                        self.send_leases(host, place, leased);
                    }
                    self.session(place).want > 0
                        && !is_served
                        && (sum > before || self.waits(place, miss, now))
                }
            };
            if !asks_again {
                return Ok(sum);
            }
        }
    }

    /// One request for all that a host wants; nothing if it wants nothing, or is not there any more.
    fn ask(&mut self, place: u32, now: Timestamp) -> Result<Option<(HostId, Leased)>, Fault> {
        let session = *self.session(place);
        let Some(host) = session.host.filter(|_| session.connection > 0 && session.want > 0) else {
            return Ok(None);
        };
        self.polls.remove(&place);
        let outlook = self.outlooks.get(&place).copied().unwrap_or(AvailabilityForecast::ALWAYS);
        let request = Request { host, count: session.want, block: session.block, outlook };
        let request = Command::Request(request);
        match self.decide(request, now)? {
            None => Ok(None),
            Some(Reply::Leased(leased)) => Ok(Some((host, leased))),
            Some(Reply::Refused(Refusal::HostSuspended { rest, .. })) => {
                self.close(place, Ending::Suspended { rest });
                Ok(None)
            }
            Some(Reply::Refused(refusal)) => Err(Fault::Refused { place, refusal }),
            Some(other) => Err(confused(other)),
        }
    }

    /// Sends leases, and describes each job once on each connection.
    fn send_leases(&mut self, host: HostId, place: u32, leased: Leased) {
        let manifests = leased.manifests.into_iter();
        let new = manifests.filter(|(id, _)| self.described.entry(*id).or_default().insert(place));
        let describe = |(id, manifest)| {
            let (manifest_bytes, submitter, signature, submitter_name) = Default::default();
            JobDescription { id, manifest, manifest_bytes, submitter, signature, submitter_name }
        };
        let jobs = new.map(describe).collect();
        let leases =
            leased.leases.into_iter().map(|lease| Grant { lease, keys: Vec::new(), inputs: None });
        self.send(host, Inbound::Leases { jobs, leases: leases.collect() });
    }

    fn granted(&mut self, place: u32, leased: &Leased) -> u32 {
        let granted = u16::try_from(leased.leases.len()).unwrap_or(u16::MAX);
        let session = self.session(place);
        session.want = session.want.saturating_sub(granted);
        if granted > 0 {
            session.waiter.reset();
        }
        granted.into()
    }

    /// Queues a host that got nothing, unless it is to ask again at once. Returns whether it is.
    fn waits(&mut self, place: u32, miss: Miss, now: Timestamp) -> bool {
        let session = &mut self.sessions[place as usize];
        let ask_in = self.waiting.join(&mut session.waiter, place, session.want.into(), miss);
        if ask_in == Some(Span::ZERO) {
            self.leave_line(place);
            return true;
        }
        if let Some(at) = ask_in.map(|wait| now.plus(wait)) {
            self.polls.insert(place, at);
            self.out.push(Outgoing::Look { place, at });
        }
        false
    }
}
