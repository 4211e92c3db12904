//! Tries every cell of the access table against a coordinator.

mod probes;
mod revocation;
mod world;

use std::collections::BTreeSet;

use manyhands_core::internal::access::{Kinds, rules};
use manyhands_proto::v1::tab_call::Request;
use manyhands_proto::{DESCRIPTORS, v1};
use manyhands_site::internal::route_names;
use manyhands_test_support::grpc;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use tonic::Code;

use self::probes::{Outcome, Probe, Target};
use self::world::{Mode, Persona, World};
use crate::grid::{Grid, digest_bytes};
use crate::tab::Tab;

/// The methods of every service that a coordinator or a worker may serve.
fn methods() -> BTreeSet<String> {
    let sets = [
        DESCRIPTORS,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
    ];
    let mut names = BTreeSet::new();
    for file in sets.into_iter().flat_map(|set| FileDescriptorSet::decode(set).unwrap().file) {
        for service in &file.service {
            let path = format!("{}.{}", file.package(), service.name());
            let path = path.trim_start_matches("manyhands.v1.");
            names.extend(service.method.iter().map(|method| format!("{path}/{}", method.name())));
        }
    }
    names
}

/// The calls that a tab can make on its socket.
fn tab_calls() -> BTreeSet<String> {
    let files = FileDescriptorSet::decode(DESCRIPTORS).unwrap().file;
    let mut messages = files.iter().flat_map(|file| &file.message_type);
    let fields = &messages.find(|message| message.name() == "TabCall").unwrap().field;
    let requests = fields.iter().filter(|field| field.oneof_index.is_some()).map(|it| it.name());
    let name = |field: &str| format!("Tab/{}{}", field[..1].to_uppercase(), &field[1..]);
    requests.chain(["attach"]).map(name).collect()
}

#[test]
fn every_method_route_and_tab_call_has_a_rule() {
    let mut served = methods();
    served.extend(route_names().map(str::to_owned).chain(tab_calls()));
    let listed = rules::ALL.iter().flat_map(|rule| rule.requests);
    let listed: BTreeSet<String> = listed.map(|name| (*name).to_owned()).collect();
    assert_eq!(Vec::from_iter(served.difference(&listed)), [""; 0], "these have no rule");
    assert_eq!(Vec::from_iter(listed.difference(&served)), [""; 0], "these do not exist");
}

#[tokio::test]
async fn method_without_a_rule_is_denied_even_to_the_coordinator() {
    let grid = Grid::start().await;
    let channel = grid.connect(&grid.operator().await.identity).await;
    let status = grpc::call(channel, "Jobs/Unlisted", Vec::new()).await.unwrap_err();
    assert!(status.message().contains("does not know the request"), "{status}");
    grid.stop().await;
}

/// Whether an outcome is what the table says, for the kinds that the test declared for the caller.
fn is_expected(outcome: Outcome, world: &World, persona: &Persona, probe: &Probe) -> bool {
    let kinds = persona.kinds_for(probe.target, world.mode);
    let is_hidden = world.mode == Mode::Confidential
        && matches!(probe.target, Target::Job | Target::Blob)
        && !kinds.intersects(Kinds::ENTITLED);
    let mut rules = [rules::find(probe.name).unwrap()].into_iter().chain(probe.second_rule);
    match rules.all(|rule| rule.allowed.intersects(kinds)) {
        true if is_hidden => outcome == Outcome::Hidden,
        true => outcome == Outcome::Allowed,
        false => outcome != Outcome::Allowed,
    }
}

async fn try_every_cell(mode: Mode) {
    let (world, personas) = Box::pin(World::build(mode)).await;
    let mut wrong = Vec::new();
    for (number, persona) in personas.iter().enumerate() {
        for probe in probes::all(&world, persona) {
            let (outcome, text) = probe.send(&world, persona, number).await;
            if !is_expected(outcome, &world, persona, &probe) {
                wrong.push(format!("{}, {}: {text}", persona.name, probe.name));
            }
        }
    }
    assert!(wrong.is_empty(), "these differ from the table:\n{}", wrong.join("\n"));
}

#[tokio::test]
async fn every_cell_holds_for_an_ordinary_job() {
    try_every_cell(Mode::Ordinary).await;
}

#[tokio::test]
async fn every_cell_holds_for_a_published_job() {
    try_every_cell(Mode::Published).await;
}

#[tokio::test]
async fn every_cell_holds_for_a_confidential_job() {
    try_every_cell(Mode::Confidential).await;
}

#[tokio::test]
async fn every_cell_holds_if_the_site_requires_a_sign_in() {
    try_every_cell(Mode::SignIn).await;
}

#[tokio::test]
async fn tab_calls_are_only_for_tabs_and_their_leases() {
    let (world, personas) = Box::pin(World::build(Mode::Ordinary)).await;
    let (mut holder, mut other) = (Tab::open(&world.grid).await, Tab::open(&world.grid).await);
    let replica = Some(holder.lease().await);
    let blob = v1::GetRequest { digest: digest_bytes(world.blob), offset: 0, length: 1 };
    let calls = [
        ("Tab/Get", Request::Get(blob), false),
        ("Tab/Inputs", Request::Inputs(v1::InputsRequest { replica, from: 0 }), false),
        ("Tab/Kept", Request::Kept(v1::KeptRequest {}), true),
        ("Tab/Login", Request::Login(v1::LoginRequest {}), true),
        ("Tab/Put", Request::Put(v1::BlobPart::default()), true),
    ];
    let names = calls.iter().map(|(name, ..)| *name).chain(["Tab/Attach"]);
    assert_eq!(names.map(str::to_owned).collect::<BTreeSet<_>>(), tab_calls());
    for (name, call, is_for_all_tabs) in calls {
        let is_allowed = |result: Result<_, _>| {
            result.err().is_none_or(|it| Outcome::of(&it, Target::Unit) == Outcome::Allowed)
        };
        assert!(is_allowed(holder.call(call.clone()).await), "{name}");
        assert_eq!(is_allowed(other.call(call).await), is_for_all_tabs, "{name}");
    }
    // The key of a worker cannot become a tab's, least of all a revoked one.
    for persona in personas.iter().filter(|it| it.name.ends_with("host")) {
        let status = Tab::open_as(&world.grid, &persona.identity).await.closed().await;
        assert_eq!(status.code(), Code::PermissionDenied, "{}: {status}", persona.name);
    }
}
