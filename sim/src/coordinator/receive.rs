//! What the coordinator does with a host's messages.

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
use manyhands_core::job::manifest::dependency::question;
use manyhands_core::job::manifest::profile::DEPENDENT;
use manyhands_core::job::requirement::{BROWSER_OS, Capabilities};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::Store as _;
use manyhands_core::worker::protocol::{self, Hello, Inbound, Outbound, Want};

use super::{Coordinator, Fault, Life, Outgoing, Session, confused, position};
use crate::message::{Downlink, Ending, Envelope, Uplink};
use crate::scenario::Population;
use crate::workload::PROFILE;

impl Coordinator {
    /// Takes a message in.
    ///
    /// # Errors
    /// If the engine does what it must not.
    pub fn receive(
        &mut self,
        envelope: Envelope<Uplink>,
        from: &Population,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let Envelope { boot, host: place, connection, message } = envelope;
        if boot != self.boot {
            return Ok(());
        }
        if self.life == Life::Down {
            self.refuse(place, connection);
            return Ok(());
        }
        let current = self.session(place).connection;
        if let Uplink::Hello { key, hello } = message {
            // A connection has one Hello; a copy that comes later would take back what came since.
            if connection > current {
                self.greet(place, connection, enrolment(place, key, from), now)?;
                self.reconcile(place, hello, now)?;
            }
            return Ok(());
        }
        let host = self.session(place).host.filter(|_| current == connection);
        let Some(host) = host else {
            if connection > current {
                self.refuse(place, connection);
            }
            return Ok(());
        };
        match message {
            Uplink::Message(Outbound::Want(Want { leases, outlook, slots })) => {
                let narrow = |count| u16::try_from(count).unwrap_or(u16::MAX);
                if let Some(slots) = slots.map(narrow).filter(|it| *it != self.session(place).slots)
                {
                    self.come(place, slots, now)?;
                }
                self.leave_line(place);
                self.session(place).want = narrow(leases);
                if outlook == AvailabilityForecast::ALWAYS {
                    self.outlooks.remove(&place);
                } else {
                    self.outlooks.insert(place, outlook);
                }
                self.serve(place, now)?;
            }
            Uplink::Message(Outbound::Claim(claim)) => drop(self.claim(place, claim, now)?),
            Uplink::Message(Outbound::Renew(renewals)) => self.renew(host, renewals, now)?,
            Uplink::Message(Outbound::Reports { batch, reports }) => {
                self.report(place, (batch, reports), from, now)?;
            }
            Uplink::Bye => {
                self.end_session(place);
                self.tell(Command::Go(host), now)?;
            }
            // `Hello` is handled above, and no host sends the deprecated variants.
            _ => {}
        }
        self.do_effects(now)
    }

    /// Ends a host's connection.
    pub(super) fn close(&mut self, place: u32, why: Ending) {
        let Session { connection, .. } = self.end_session(place);
        let message = Downlink::Closed { why };
        self.out.push(Outgoing::Message { place, connection, message });
    }

    /// Nobody listens there.
    fn refuse(&mut self, place: u32, connection: u32) {
        let message = Downlink::Closed { why: Ending::Lost };
        self.out.push(Outgoing::Message { place, connection, message });
    }

    /// Ends a host's session, and with it its request for leases.
    fn end_session(&mut self, place: u32) -> Session {
        self.leave_line(place);
        self.polls.remove(&place);
        self.described.values_mut().for_each(|places| _ = places.remove(&place));
        std::mem::take(self.session(place))
    }

    pub(super) fn leave_line(&mut self, place: u32) {
        self.waiting.leave(&mut self.sessions[place as usize].waiter);
    }

    fn greet(
        &mut self,
        place: u32,
        connection: u32,
        enrol: Enrol,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let (block, slots) = (enrol.block, enrol.capabilities.slots);
        let host = match self.tell(Command::Enrol(enrol), now)? {
            None => return Ok(()),
            Some(Reply::Enrolled { host, .. }) => host,
            Some(Reply::Refused(refusal)) => return Err(Fault::Refused { place, refusal }),
            Some(other) => return Err(confused(other)),
        };
        // A crash can leave a gap in the ids, and a restore can give an id to another host.
        self.places.resize(self.places.len().max(position(host) + 1), place);
        self.places[position(host)] = place;
        self.end_session(place);
        *self.session(place) =
            Session { connection, host: Some(host), block, ..Session::default() };
        self.send_to(place, Downlink::Welcome(host));
        self.come(place, slots, now)
    }

    /// A host computes so many replicas side by side from now on.
    fn come(&mut self, place: u32, slots: u16, now: Timestamp) -> Result<(), Fault> {
        let Some(host) = self.session(place).host else { return Ok(()) };
        self.session(place).slots = slots;
        let presence = Presence { host, slots, gives_back: true };
        self.tell(Command::Come(presence), now).map(drop)
    }

    /// Takes back what the host does not hold any more, and says what is no longer its own.
    fn reconcile(&mut self, place: u32, hello: Hello, now: Timestamp) -> Result<(), Fault> {
        let Some(id) = self.session(place).host else { return Ok(()) };
        let mut held: BTreeSet<ReplicaId> = hello.held.into_iter().collect();
        for claim in hello.claims {
            held.extend(self.claim(place, claim, now)?);
        }
        let leases = self.store.host(id)?.map(|host| host.leases).unwrap_or_default();
        let forgotten = leases.iter().filter(|lease| !held.contains(&lease.replica));
        let given_back: Vec<ReplicaReport> = forgotten
            .map(|lease| ReplicaReport::unsigned(lease.replica, Outcome::Returned))
            .collect();
        for reports in given_back.chunks(BATCH_MAX) {
            let report = Report { host: id, reports: reports.to_vec() };
            match self.tell(Command::Report(report), now)? {
                None => return Ok(()),
                Some(Reply::Reported(_)) => {}
                Some(other) => return Err(confused(other)),
            }
        }
        let renewal =
            |replica: &ReplicaId| Renewal { replica: *replica, progress_ppm: 0, checkpoint: None };
        let renewals: Vec<Renewal> = held.iter().map(renewal).collect();
        renewals.chunks(BATCH_MAX).try_for_each(|chunk| self.renew(id, chunk.to_vec(), now))
    }

    /// A host asks for what it had chosen itself. Returns the replicas that it gets.
    fn claim(
        &mut self,
        place: u32,
        protocol::Claim { job, units }: protocol::Claim,
        now: Timestamp,
    ) -> Result<Vec<ReplicaId>, Fault> {
        let Session { host, block, .. } = *self.session(place);
        let Some(host) = host else { return Ok(Vec::new()) };
        let asked = units.iter().map(|(index, _)| job.unit(*index)).collect();
        let claimed = match self.tell(Command::Claim(Claim { host, block, job, units }), now)? {
            None => return Ok(Vec::new()),
            Some(Reply::Claimed(claimed)) => claimed,
            Some(Reply::Refused(Refusal::HostSuspended { rest, .. })) => {
                self.close(place, Ending::Suspended { rest });
                return Ok(Vec::new());
            }
            Some(Reply::Refused(_)) => Claimed { taken: asked, ..Claimed::default() },
            Some(other) => return Err(confused(other)),
        };
        let Claimed { leased, taken } = claimed;
        let granted = leased.leases.iter().map(|lease| lease.replica).collect();
        self.send(host, Inbound::Claimed { leases: leased.leases, taken });
        Ok(granted)
    }

    fn renew(&mut self, host: HostId, renewals: Vec<Renewal>, now: Timestamp) -> Result<(), Fault> {
        let replicas: Vec<ReplicaId> = renewals.iter().map(|renewal| renewal.replica).collect();
        let answers = match self.tell(Command::Renew(Renew { host, renewals }), now)? {
            None => return Ok(()),
            Some(Reply::Renewed(answers)) => answers,
            Some(other) => return Err(confused(other)),
        };
        let (mut renewed, mut lost) = (Vec::new(), Vec::new());
        for (replica, answer) in replicas.into_iter().zip(answers) {
            if matches!(answer, Renewed::Lost(_)) { &mut lost } else { &mut renewed }.push(replica);
        }
        self.send(host, Inbound::Renewed(renewed));
        if !lost.is_empty() {
            self.send(host, Inbound::Abort(lost));
        }
        Ok(())
    }

    fn question(&self, id: UnitId) -> Result<Option<Digest>, Fault> {
        let inputs = self.store.unit(id)?.and_then(|unit| unit.inputs());
        Ok(self.store.job(id.job)?.map(|job| question(job.manifest, inputs)))
    }

    fn report(
        &mut self,
        place: u32,
        (batch, sent): (u64, Vec<protocol::Report>),
        from: &Population,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let Some(host) = self.session(place).host else { return Ok(()) };
        let (mut reports, mut refused) = (Vec::new(), Vec::new());
        for protocol::Report { replica, outcome, manifest, salt } in sent {
            // The real coordinator finds this out from the signed statement.
            if self.was_restored
                && outcome.class().is_some()
                && self.question(replica.unit)? != manifest
            {
                refused.push(replica);
                continue;
            }
            if matches!(outcome, Outcome::Returned | Outcome::Aborted) {
                self.given_back.insert((place, replica));
            }
            reports.push(ReplicaReport { salt, ..ReplicaReport::unsigned(replica, outcome) });
        }
        if reports.is_empty() {
            self.send(host, Inbound::Acknowledged { batch, refused });
            return Ok(());
        }
        let replicas: Vec<ReplicaId> = reports.iter().map(|report| report.replica).collect();
        // The effects follow the acknowledgement: they may lease a returned replica again.
        let answers = match self.decide(Command::Report(Report { host, reports }), now)? {
            None => return Ok(()),
            Some(Reply::Reported(answers)) => answers,
            Some(other) => return Err(confused(other)),
        };
        let mut suspended = None;
        for (replica, answer) in replicas.into_iter().zip(answers) {
            let Reported::Refused(refusal) = answer else { continue };
            if let Refusal::HostSuspended { rest, .. } = refusal {
                suspended = Some(Ending::Suspended { rest });
            }
            if !self.expects_stale_reports && !self.given_back.contains(&(place, replica)) {
                blame(place, refusal, from)?;
            }
            refused.push(replica);
        }
        self.send(host, Inbound::Acknowledged { batch, refused });
        if let Some(why) = suspended {
            self.close(place, why);
        }
        Ok(())
    }
}

/// What an honest host reports may come too late, but is never somebody else's and never changes.
fn blame(place: u32, refusal: Refusal, from: &Population) -> Result<(), Fault> {
    let is_fair = matches!(refusal, Refusal::LeaseExpired(_) | Refusal::HostSuspended { .. });
    if is_fair || from.is_hostile() {
        return Ok(());
    }
    Err(Fault::Refused { place, refusal })
}

fn enrolment(place: u32, key: Key, of: &Population) -> Enrol {
    let capabilities = Capabilities {
        slots: of.slots,
        memory_bytes: 1 << 30,
        profiles: BTreeSet::from([PROFILE, DEPENDENT]),
        isa: of.isa.clone(),
        os: if of.browser { BROWSER_OS } else { "linux" }.to_owned(),
        version: "0.1.0".to_owned(),
        applies_raised_limits: true,
    };
    let (nickname, block) = (format!("host-{place}"), of.block(place));
    Enrol { key, nickname, block, capabilities, token: None, copied_from: None }
}
