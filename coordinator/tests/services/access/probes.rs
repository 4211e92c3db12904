//! One or more requests for each row of the access table. They name real objects, but are
//! otherwise empty or too late, so that an allowed one changes nothing that a later one needs.

use manyhands_core::internal::access::{Rule, rules};
use manyhands_proto::v1;
use manyhands_proto::v1::why_request::About;
use manyhands_test_support::grpc;
use prost::Message;
use tokio::io::AsyncReadExt as _;
use tonic::{Code, Status};

use super::world::{Persona, World};
use crate::grid::digest_bytes;
use crate::visitor::status;

/// The kind of object that a request names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    None,
    Job,
    Blob,
    Unit,
    Computer,
}

pub(super) struct Probe {
    pub(super) name: &'static str,
    pub(super) target: Target,
    /// The rule that applies to the object, if it is not the request's own.
    pub(super) second_rule: Option<&'static Rule>,
    message: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It may still have failed for another reason.
    Allowed,
    Denied,
    /// The object is said not to exist.
    Hidden,
}

/// The probes for all rows. Those that end the caller's session or erase its host come last.
pub(super) fn all(world: &World, persona: &Persona) -> Vec<Probe> {
    let mut probes = with_objects(world);
    let names = rules::ALL.iter().flat_map(|rule| rule.requests.iter().copied());
    for name in names.filter(|name| !name.starts_with("Tab/")) {
        let target = match name {
            // Only a job with a public description has a picture.
            "GET /jobs/{job}/picture" => Target::None,
            "POST /me/computers/{host}" => Target::Computer,
            _ if name.contains("{job}") => Target::Job,
            _ if probes.iter().any(|it| it.name == name && it.second_rule.is_none()) => continue,
            _ => Target::None,
        };
        probes.push(Probe { name, target, second_rule: None, message: Vec::new() });
    }
    probes.retain(|probe| probe.name.contains(' ') || !persona.is_keyless());
    probes.sort_by_key(|probe| matches!(probe.name, "POST /logout" | "Work/Forget"));
    probes
}

fn probe(name: &'static str, target: Target, message: &impl Message) -> Probe {
    Probe { name, target, second_rule: None, message: message.encode_to_vec() }
}

/// A request that names an existing job beside the one that it submits.
fn with_source(name: &'static str, message: &impl Message) -> Probe {
    Probe { second_rule: Some(rules::OWN_JOB), ..probe(name, Target::Job, message) }
}

fn with_objects(world: &World) -> Vec<Probe> {
    let job = world.finished_job;
    let (digest, size_bytes) = (digest_bytes(world.blob), world.blob_bytes);
    let open = v1::peer_message::Kind::Open(v1::PeerOpen { digest: digest.clone(), size_bytes });
    let stages = vec![v1::define_workflow_request::Stage { job, temporary: Vec::new() }; 2];
    let showcase = Some(v1::Showcase { job, ..Default::default() });
    let why = |about| probe("Jobs/Why", Target::Job, &v1::WhyRequest { about: Some(about) });
    let submit = Some(v1::SubmitRequest::default());
    let inputs = v1::InputsRequest { replica: Some(world.replica), from: 0 };
    let mut probes = vec![
        why(About::Job(job)),
        why(About::Unit(v1::UnitRef { job, unit: 0 })),
        probe("Jobs/Delete", Target::Job, &v1::DeleteRequest { job: world.open_job }),
        probe("Jobs/DefineWorkflow", Target::Job, &v1::DefineWorkflowRequest { stages }),
        probe(
            "Site/Describe",
            Target::Job,
            &v1::DescribeRequest { showcase, ..Default::default() },
        ),
        with_source("Jobs/Extend", &v1::ExtendRequest { submit: submit.clone(), source: job }),
        with_source(
            "Jobs/SubmitWithoutBrowsers",
            &v1::SubmitWithoutBrowsersRequest { submit, source: Some(job) },
        ),
        probe(
            "Blobs/Get",
            Target::Blob,
            &v1::GetRequest { digest: digest.clone(), offset: 0, length: 0 },
        ),
        probe("Transfers/PresignGet", Target::Blob, &v1::PresignGetRequest { digest }),
        probe("Peers/Exchange", Target::Blob, &v1::PeerMessage { kind: Some(open) }),
        probe("Work/Inputs", Target::Unit, &inputs),
    ];
    // The first field of all these requests is the job.
    let methods = [
        "Jobs/Get",
        "Jobs/Watch",
        "Jobs/Receipt",
        "Jobs/Outputs",
        "Jobs/ConfirmFetch",
        "Jobs/Adjust",
        "Jobs/Cancel",
        "Jobs/Retry",
        "Confidentiality/Recipients",
        "Units/List",
        "Units/Get",
        "Units/Summarise",
        "Notifications/Change",
    ];
    probes.extend(methods.map(|name| probe(name, Target::Job, &v1::GetJobRequest { job })));
    probes
}

impl Probe {
    /// `number` gives each caller an address, and so a rate limit, of its own on the site.
    pub(super) async fn send(
        &self,
        world: &World,
        persona: &Persona,
        number: usize,
    ) -> (Outcome, String) {
        if self.name.contains(' ') {
            return self.visit(world, persona, number).await;
        }
        let response = grpc::call(persona.channel.clone(), self.name, self.message.clone());
        match async { response.await?.message().await }.await {
            Ok(_first) => (Outcome::Allowed, "allowed".to_owned()),
            Err(status) => (Outcome::of(&status, self.target), status.to_string()),
        }
    }

    async fn visit(&self, world: &World, persona: &Persona, number: usize) -> (Outcome, String) {
        let (method, route) = self.name.split_once(' ').unwrap();
        let path = route
            .replace("{job}", &world.finished_job.to_string())
            .replace("{host}", &world.holder.host.to_string())
            .replace("{unit}", "0")
            .replace("{output}", "0")
            .replace(['{', '}'], "");
        let form = match self.target {
            Target::Job => "act=undescribe",
            Target::Computer => "act=rename&label=box",
            _ => "",
        };
        let origin = world.grid.site.as_deref().unwrap().trim_end_matches('/');
        let headers = format!("Origin: {origin}\r\nX-Forwarded-For: 10.{number}.0.1\r\n");
        // A stream of events does not end.
        let bytes_max = if route == "/live" { "HTTP/1.0 200 ".len() } else { 1 << 20 };
        let (stream, mut bytes) = (persona.visitor.send(method, &path, &headers, form), Vec::new());
        stream.await.take(bytes_max as u64).read_to_end(&mut bytes).await.unwrap();
        let response = String::from_utf8_lossy(&bytes);
        let outcome = match status(&response) {
            // The sign-in pages use this code for an invalid link or code.
            403 if !route.starts_with("/login") || response.contains("sign in first") => {
                Outcome::Denied
            }
            404 if self.target != Target::None => Outcome::Hidden,
            429 => panic!("{path} was not tried"),
            _ => Outcome::Allowed,
        };
        (outcome, format!("status {}", status(&response)))
    }
}

impl Outcome {
    pub(super) fn of(status: &Status, target: Target) -> Self {
        let says = |text: &str| status.message().contains(text);
        // These denials can end without a new key.
        let temporary = ["has not joined", "awaits approval", "no longer assigned"];
        match status.code() {
            // Anybody may try to join, but the probes have no invite.
            Code::PermissionDenied if !says("does not recognise this invite") => Self::Denied,
            Code::FailedPrecondition if temporary.into_iter().any(says) => Self::Denied,
            Code::NotFound if target != Target::None => Self::Hidden,
            _ => Self::Allowed,
        }
    }
}
