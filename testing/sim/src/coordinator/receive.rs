//! Handles the messages that the simulated coordinator receives from hosts.

use std::collections::BTreeSet;

use manyhands_core::api::command::{
    Claim, Command, Enrol, Outcome, Renew, Renewal, ReplicaReport, Report,
};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Claimed, Renewed, Reply, Reported};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, ReplicaId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::BATCH_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::internal::{ConnectCommand, DisconnectCommand, Isa, NativeOffer};
use manyhands_core::job::manifest::dependency::question;
use manyhands_core::job::manifest::profile::DEPENDENT;
use manyhands_core::job::requirement::{BROWSER_OS, Capabilities};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::Store as _;
use manyhands_core::worker::protocol::{self, Hello, Inbound, Outbound, Want};

use super::{Coordinator, Fault, Outgoing, Session, Status, id_offset, unexpected_reply};
use crate::message::{CloseReason, Downlink, Envelope, Uplink};
use crate::scenario::Population;
use crate::workload::{PROFILE, SCIENTIST};

/// The reports of one message, which are acknowledged together.
struct ReportBatch {
    id: u64,
    reports: Vec<protocol::Report>,
}

impl Coordinator {
    /// Handles a message from a host of the given population.
    ///
    /// # Errors
    /// If the engine misbehaves.
    pub fn receive(
        &mut self,
        envelope: Envelope<Uplink>,
        population: &Population,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let Envelope { boot, host: index, connection, message } = envelope;
        if boot != self.boot {
            return Ok(());
        }
        if self.status == Status::Down {
            self.reject_connection(index, connection);
            return Ok(());
        }
        let current = self.session(index).connection;
        if let Uplink::Hello { key, hello } = message {
            // Ignore a duplicated `Hello`, which would revoke the leases granted since the first.
            if connection > current {
                let enrol = enrolment(index, key, population);
                if population.attack.links {
                    self.link(index, &enrol, now)?;
                }
                self.open_session(index, connection, enrol, now)?;
                self.reconcile(index, hello, now)?;
            }
            return Ok(());
        }
        let host = self.session(index).host.filter(|_| current == connection);
        let Some(host) = host else {
            if connection > current {
                self.reject_connection(index, connection);
            }
            return Ok(());
        };
        match message {
            // A lease request, with the host's availability forecast.
            Uplink::Message(Outbound::Want(Want { leases, outlook: forecast, slots })) => {
                let to_u16 = |count| u16::try_from(count).unwrap_or(u16::MAX);
                let known_slots = self.session(index).slots;
                if let Some(slots) = slots.map(to_u16).filter(|slots| *slots != known_slots) {
                    self.set_slots(index, slots, now)?;
                }
                self.dequeue(index);
                self.session(index).demand = to_u16(leases);
                if forecast == AvailabilityForecast::ALWAYS {
                    self.forecasts.remove(&index);
                } else {
                    self.forecasts.insert(index, forecast);
                }
                self.serve(index, now)?;
            }
            Uplink::Message(Outbound::Claim(claim)) => drop(self.claim(index, claim, now)?),
            Uplink::Message(Outbound::Renew(renewals)) => self.renew(host, renewals, now)?,
            Uplink::Message(Outbound::Reports { batch, reports }) => {
                self.report(index, ReportBatch { id: batch, reports }, population, now)?;
                if population.attack.links {
                    self.merge(index, host, now)?;
                }
            }
            Uplink::Bye => {
                self.end_session(index);
                self.execute(DisconnectCommand(host), now)?;
            }
            // `Hello` is handled above, and no host sends the deprecated variants.
            _ => {}
        }
        self.perform_effects(now)
    }

    /// Closes a connection that has no session.
    fn reject_connection(&mut self, index: u32, connection: u32) {
        let message = Downlink::Closed { why: CloseReason::Lost };
        self.outgoing.push(Outgoing::Message { place: index, connection, message });
    }

    fn open_session(
        &mut self,
        index: u32,
        connection: u32,
        enrol: Enrol,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let block = enrol.block;
        let slots = enrol.capabilities.slots;
        let host = match self.execute(Command::Enrol(enrol), now)? {
            None => return Ok(()),
            Some(Reply::Enrolled { host, .. }) => host,
            Some(Reply::Refused(refusal)) => {
                return Err(Fault::Refused { place: index, refusal });
            }
            Some(other) => return Err(unexpected_reply(other)),
        };
        // A crash can leave a gap in the IDs, and a restore can reassign an ID to another host.
        self.host_indices.resize(self.host_indices.len().max(id_offset(host) + 1), index);
        self.host_indices[id_offset(host)] = index;
        self.end_session(index);
        *self.session(index) =
            Session { connection, host: Some(host), block, ..Session::default() };
        self.send_to(index, Downlink::Welcome(host));
        self.set_slots(index, slots, now)
    }

    /// Notifies the engine that a host is connected, and how many slots it has.
    fn set_slots(&mut self, index: u32, slots: u16, now: Timestamp) -> Result<(), Fault> {
        let Some(host) = self.session(index).host else { return Ok(()) };
        self.session(index).slots = slots;
        let presence = Presence { host, slots, gives_back: true, cores: slots };
        self.execute(ConnectCommand(presence), now).map(drop)
    }

    /// Returns the leases that the host no longer holds, and aborts any that it holds but has lost.
    fn reconcile(&mut self, index: u32, hello: Hello, now: Timestamp) -> Result<(), Fault> {
        let Some(id) = self.session(index).host else { return Ok(()) };
        let mut held: BTreeSet<ReplicaId> = hello.held.into_iter().collect();
        for claim in hello.claims {
            held.extend(self.claim(index, claim, now)?);
        }
        let leases = self.store.host(id)?.map(|host| host.leases).unwrap_or_default();
        let missing = leases.iter().filter(|lease| !held.contains(&lease.replica));
        let returned: Vec<ReplicaReport> = missing
            .map(|lease| ReplicaReport::unsigned(lease.replica, Outcome::Returned))
            .collect();
        for reports in returned.chunks(BATCH_MAX) {
            let report = Report { host: id, reports: reports.to_vec() };
            match self.execute(Command::Report(report), now)? {
                None => return Ok(()),
                Some(Reply::Reported(_)) => {}
                Some(other) => return Err(unexpected_reply(other)),
            }
        }
        let renewal =
            |replica: &ReplicaId| Renewal { replica: *replica, progress_ppm: 0, checkpoint: None };
        let renewals: Vec<Renewal> = held.iter().map(renewal).collect();
        renewals.chunks(BATCH_MAX).try_for_each(|chunk| self.renew(id, chunk.to_vec(), now))
    }

    /// Handles a claim for self-assigned units. Returns the replicas that were granted.
    fn claim(
        &mut self,
        index: u32,
        protocol::Claim { job, units }: protocol::Claim,
        now: Timestamp,
    ) -> Result<Vec<ReplicaId>, Fault> {
        let Session { host, block, .. } = *self.session(index);
        let Some(host) = host else { return Ok(Vec::new()) };
        let requested = units.iter().map(|(unit, _)| job.unit(*unit)).collect();
        let claimed = match self.execute(Command::Claim(Claim { host, block, job, units }), now)? {
            None => return Ok(Vec::new()),
            Some(Reply::Claimed(claimed)) => claimed,
            Some(Reply::Refused(Refusal::HostSuspended { rest, .. })) => {
                self.close(index, CloseReason::Suspended { rest });
                return Ok(Vec::new());
            }
            Some(Reply::Refused(_)) => Claimed { taken: requested, ..Claimed::default() },
            Some(other) => return Err(unexpected_reply(other)),
        };
        let Claimed { leased, taken } = claimed;
        let granted = leased.leases.iter().map(|lease| lease.replica).collect();
        self.send(host, Inbound::Claimed { leases: leased.leases, taken });
        Ok(granted)
    }

    fn renew(&mut self, host: HostId, renewals: Vec<Renewal>, now: Timestamp) -> Result<(), Fault> {
        let replicas: Vec<ReplicaId> = renewals.iter().map(|renewal| renewal.replica).collect();
        let replies = match self.execute(Command::Renew(Renew { host, renewals }), now)? {
            None => return Ok(()),
            Some(Reply::Renewed(replies)) => replies,
            Some(other) => return Err(unexpected_reply(other)),
        };
        let mut renewed = Vec::new();
        let mut lost = Vec::new();
        for (replica, reply) in replicas.into_iter().zip(replies) {
            if matches!(reply, Renewed::Lost(_)) { &mut lost } else { &mut renewed }.push(replica);
        }
        self.send(host, Inbound::Renewed(renewed));
        if !lost.is_empty() {
            self.send(host, Inbound::Abort(lost));
        }
        Ok(())
    }

    /// The digest of the unit's manifest and inputs, which a report must contain.
    fn expected_manifest(&self, id: UnitId) -> Result<Option<Digest>, Fault> {
        let inputs = self.store.unit(id)?.and_then(|unit| unit.inputs());
        Ok(self.store.job(id.job)?.map(|job| question(job.manifest, inputs)))
    }

    fn report(
        &mut self,
        index: u32,
        ReportBatch { id: batch, reports: received }: ReportBatch,
        population: &Population,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let Some(host) = self.session(index).host else { return Ok(()) };
        let mut reports = Vec::new();
        let mut refused = Vec::new();
        for protocol::Report { replica, outcome, manifest, salt, logs } in received {
            // Refuse results for a job whose number was reused after a restore. The real
            // coordinator detects them from the signed statement.
            if self.was_restored
                && outcome.class().is_some()
                && self.expected_manifest(replica.unit)? != manifest
            {
                refused.push(replica);
                continue;
            }
            if matches!(outcome, Outcome::Returned | Outcome::Aborted) {
                self.returned_leases.insert((index, replica));
            }
            reports.push(ReplicaReport { salt, logs, ..ReplicaReport::unsigned(replica, outcome) });
        }
        if reports.is_empty() {
            self.send(host, Inbound::Acknowledged { batch, refused });
            return Ok(());
        }
        let replicas: Vec<ReplicaId> = reports.iter().map(|report| report.replica).collect();
        // Effects are performed after the acknowledgement, as they may lease a returned replica
        // again.
        let replies = match self.run_command(Command::Report(Report { host, reports }), now)? {
            None => return Ok(()),
            Some(Reply::Reported(replies)) => replies,
            Some(other) => return Err(unexpected_reply(other)),
        };
        let mut suspended = None;
        for (replica, reply) in replicas.into_iter().zip(replies) {
            let Reported::Refused(refusal) = reply else { continue };
            if let Refusal::HostSuspended { rest, .. } = refusal {
                suspended = Some(CloseReason::Suspended { rest });
            }
            if !self.expects_stale_reports && !self.returned_leases.contains(&(index, replica)) {
                check_refusal(index, refusal, population)?;
            }
            refused.push(replica);
        }
        self.send(host, Inbound::Acknowledged { batch, refused });
        if let Some(reason) = suspended {
            self.close(index, reason);
        }
        Ok(())
    }
}

/// Fails if an honest host's report was refused for any reason but lateness or suspension.
fn check_refusal(index: u32, refusal: Refusal, population: &Population) -> Result<(), Fault> {
    let is_expected = matches!(refusal, Refusal::LeaseExpired(_) | Refusal::HostSuspended { .. });
    if is_expected || population.is_hostile() {
        return Ok(());
    }
    Err(Fault::Refused { place: index, refusal })
}

fn enrolment(index: u32, key: Key, population: &Population) -> Enrol {
    let offer = NativeOffer {
        signers: BTreeSet::from([SCIENTIST]),
        cores: population.slots,
        memory_bytes: 1 << 30,
        isa: Isa::X86_64,
        has_pinned_level: true,
    };
    let capabilities = Capabilities {
        supports_confidential: false,
        native: (!population.browser).then(|| Box::new(offer)),
        slots: population.slots,
        memory_bytes: 1 << 30,
        profiles: BTreeSet::from([PROFILE, DEPENDENT]),
        isa: population.isa.clone(),
        os: if population.browser { BROWSER_OS } else { "linux" }.to_owned(),
        version: "0.1.0".to_owned(),
        applies_raised_limits: true,
    };
    let nickname = format!("host-{index}");
    let block = population.block(index);
    Enrol { key, nickname, block, capabilities, token: None, copied_from: None }
}
