//! Offers work to waiting hosts, using the same queue as the real coordinator.

use manyhands_core::api::command::{Command, Request};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Leased, Reply};
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::internal::UnmetRequest;
use manyhands_core::worker::protocol::{Grant, Inbound, JobDescription};

use super::{Coordinator, Fault, unexpected_reply};
use crate::internal::SchedulePoll;
use crate::message::CloseReason;

impl Coordinator {
    /// Requests one extra lease for a host that was assigned an audit or a dispute question.
    pub(super) fn assign_check(&mut self, host: HostId, now: Timestamp) -> Result<(), Fault> {
        let Some(index) = self.connected_index(host) else { return Ok(()) };
        self.dequeue(index);
        let session = self.session(index);
        session.demand = session.demand.saturating_add(1);
        self.serve(index, now).map(drop)
    }

    /// Retries the rest of a request that the engine had granted only in part.
    pub(super) fn refill(&mut self, host: HostId, now: Timestamp) -> Result<(), Fault> {
        let Some(index) = self.connected_index(host) else { return Ok(()) };
        self.dequeue(index);
        self.serve(index, now).map(drop)
    }

    /// Offers about `count` leases to the waiting hosts.
    pub(super) fn offer(&mut self, count: u32, now: Timestamp) -> Result<(), Fault> {
        let mut offers = vec![self.waiting.offer(count)];
        while let Some(offer) = offers.pop() {
            let Some((index, portion, remainder)) = self.waiting.next(offer) else { continue };
            let granted = self.serve(index, now)?;
            let excess = granted.saturating_sub(portion.leases);
            offers.extend([remainder.minus(excess), portion.minus(granted)]);
        }
        Ok(())
    }

    /// Requests leases for a host until the engine grants no more, and queues the host if it still
    /// wants some. Returns the number of leases granted.
    pub(super) fn serve(&mut self, index: u32, now: Timestamp) -> Result<u32, Fault> {
        let mut total: u32 = 0;
        while let Some((host, leased)) = self.request_leases(index, now)? {
            let granted = self.count_granted(index, &leased);
            total = total.saturating_add(granted);
            let miss = UnmetRequest::new(self.waiting.epoch(), &leased);
            let is_queue_full = leased.is_queue_full();
            if granted > 0 {
                self.send_leases(host, index, leased);
            }
            let is_satisfied = self.session(index).demand == 0 || is_queue_full;
            if is_satisfied || (granted == 0 && !self.enqueue_or_retry(index, miss, now)) {
                break;
            }
        }
        Ok(total)
    }

    /// Sends one lease request to the engine. Returns `None` if the host wants no leases or is no
    /// longer connected.
    fn request_leases(
        &mut self,
        index: u32,
        now: Timestamp,
    ) -> Result<Option<(HostId, Leased)>, Fault> {
        let session = *self.session(index);
        let Some(host) = session.host.filter(|_| session.connection > 0 && session.demand > 0)
        else {
            return Ok(None);
        };
        self.polls.remove(&index);
        let forecast = self.forecasts.get(&index).copied().unwrap_or(AvailabilityForecast::ALWAYS);
        let request =
            Request { host, count: session.demand, block: session.block, outlook: forecast };
        match self.run_command(Command::Request(request), now)? {
            None => Ok(None),
            Some(Reply::Leased(leased)) => Ok(Some((host, leased))),
            Some(Reply::Refused(Refusal::HostSuspended { rest, .. })) => {
                self.close(index, CloseReason::Suspended { rest });
                Ok(None)
            }
            Some(Reply::Refused(Refusal::AccountBanned { .. })) => {
                self.close(index, CloseReason::Suspended { rest: None });
                Ok(None)
            }
            Some(Reply::Refused(refusal)) => Err(Fault::Refused { place: index, refusal }),
            Some(other) => Err(unexpected_reply(other)),
        }
    }

    /// Sends leases, with the description of each job that is new on this connection.
    fn send_leases(&mut self, host: HostId, index: u32, leased: Leased) {
        let manifests = leased.manifests.into_iter();
        let new_jobs =
            manifests.filter(|(id, _)| self.described_jobs.entry(*id).or_default().insert(index));
        let jobs = new_jobs.map(|(id, manifest)| JobDescription::unsigned(id, manifest)).collect();
        let leases =
            leased.leases.into_iter().map(|lease| Grant { lease, keys: Vec::new(), inputs: None });
        self.send(host, Inbound::Leases { jobs, leases: leases.collect() });
    }

    fn count_granted(&mut self, index: u32, leased: &Leased) -> u32 {
        let granted = u16::try_from(leased.leases.len()).unwrap_or(u16::MAX);
        let session = self.session(index);
        session.demand = session.demand.saturating_sub(granted);
        if granted > 0 {
            session.waiter.reset();
        }
        granted.into()
    }

    /// Queues a host that got no lease, and schedules its next poll. Returns `true` if the request
    /// is to be retried now instead.
    fn enqueue_or_retry(&mut self, index: u32, miss: UnmetRequest, now: Timestamp) -> bool {
        let session = &mut self.sessions[index as usize];
        let poll_in = self.waiting.join(&mut session.waiter, index, session.demand.into(), miss);
        if poll_in == Some(Span::ZERO) {
            self.dequeue(index);
            return true;
        }
        if let Some(at) = poll_in.map(|wait| now.plus(wait)) {
            self.polls.insert(index, at);
            self.outgoing.push(SchedulePoll { place: index, at });
        }
        false
    }
}
