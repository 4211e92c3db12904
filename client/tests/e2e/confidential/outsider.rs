//! Collects everything that a key can get from the coordinator, its site and the workers.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::internal::access::rules;
use manyhands_net::link::{self, Channel};
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1::why_request::About;
use manyhands_proto::v1::{self, peer_message};
use manyhands_test_support::grpc;
use manyhands_test_support::job::digest_bytes;
use prost::Message;
use tokio::runtime::Runtime;
use tokio_stream::StreamExt as _;

use super::LAB;
use crate::grid::Grid;
use crate::http::Address;
use crate::sharing::peers;

/// More than the tests have of jobs, and of hosts.
const ID_MAX: u64 = 7;

/// The name of a request, and its response.
pub(super) type Responses = Vec<(String, Vec<u8>)>;

pub(super) struct Outsider {
    pub(super) name: String,
    identity: Identity,
}

impl Outsider {
    pub(super) fn new(grid: &Grid, key_file: &str) -> Self {
        let identity = Identity::load_or_create(&grid.path(key_file)).unwrap();
        Self { name: key_file.to_owned(), identity }
    }

    /// It knows the digest and size of these blobs.
    pub(super) fn collect(&self, grid: &Grid, blobs: &BTreeSet<(Digest, u64)>) -> Responses {
        let invite: Invite = grid.invite(&["--role", "worker"]).parse().unwrap();
        let (mut responses, link) = Runtime::new().unwrap().block_on(async {
            let channel = link::connect(invite.endpoint(), &self.identity).await.unwrap();
            let mut responses = Responses::new();
            for (method, message) in requests(blobs) {
                responses.push((method.to_owned(), read(channel.clone(), method, message).await));
            }
            for worker in LAB {
                responses.extend(self.ask_peer(grid, worker, blobs).await);
            }
            (responses, manyhands_proto::site::login(channel).await.ok())
        });
        responses.extend(crawl(grid, link.as_deref()));
        responses
    }

    async fn ask_peer(
        &self,
        grid: &Grid,
        worker: &str,
        blobs: &BTreeSet<(Digest, u64)>,
    ) -> Responses {
        let view = peers(grid, worker);
        let Some(address) = view["reached_at"].as_str() else { return Vec::new() };
        let key = Identity::load_or_create(&grid.path(&format!("{worker}/key"))).unwrap();
        let peer = Invite::new(address.parse().unwrap(), key.public_key(), None);
        let channel = link::connect(peer.endpoint(), &self.identity).await.unwrap();
        let mut responses = Responses::new();
        for blob in blobs {
            responses.push(("peer".to_owned(), first_piece(channel.clone(), *blob).await));
        }
        responses
    }
}

/// Every request that reads something.
fn requests(blobs: &BTreeSet<(Digest, u64)>) -> Vec<(&'static str, Vec<u8>)> {
    let lists = rules::VIEW_GRID.requests.iter().copied().filter(|name| !name.contains(' '));
    let lists = lists.chain(["Jobs/List", "Ledger/Rows", "Site/About", "Work/Kept"]);
    let mut requests: Vec<_> = lists.map(|method| (method, Vec::new())).collect();
    for id in 1..=ID_MAX {
        // The first field of all these requests is a job or a host.
        let methods = [
            "Jobs/Get",
            "Jobs/Watch",
            "Jobs/Receipt",
            "Jobs/Outputs",
            "Confidentiality/Recipients",
            "Site/Picture",
            "Admin/Evidence",
        ];
        requests.extend(methods.map(|it| (it, v1::GetJobRequest { job: id }.encode_to_vec())));
        requests.push(("Site/About", v1::AboutRequest { jobs: vec![id] }.encode_to_vec()));
        let units = [0, 1].map(|unit| About::Unit(v1::UnitRef { job: id, unit }));
        for about in units.into_iter().chain([About::Job(id), About::Host(id)]) {
            requests.push(("Jobs/Why", v1::WhyRequest { about: Some(about) }.encode_to_vec()));
        }
        let replica = Some(v1::ReplicaId { job: id, unit: 0, number: 0 });
        requests.push(("Work/Inputs", v1::InputsRequest { replica, from: 0 }.encode_to_vec()));
    }
    for (digest, _) in blobs {
        let request = v1::GetRequest { digest: digest_bytes(*digest), offset: 0, length: 0 };
        requests.push(("Blobs/Get", request.encode_to_vec()));
    }
    requests
}

/// All messages of a response, and its error.
async fn read(channel: Channel, method: &str, message: Vec<u8>) -> Vec<u8> {
    let mut bytes = Vec::new();
    let read_all = async {
        let mut messages = grpc::call(channel, method, message).await?;
        while let Some(message) = messages.message().await? {
            bytes.extend(message);
            if method == "Jobs/Watch" {
                break;
            }
        }
        Ok::<_, tonic::Status>(())
    };
    let error = read_all.await.err();
    bytes.extend(error.iter().flat_map(|status| status.message().bytes()));
    bytes
}

/// Asks a peer for the start of a blob.
async fn first_piece(channel: Channel, (digest, size_bytes): (Digest, u64)) -> Vec<u8> {
    let open = peer_message::Kind::Open(v1::PeerOpen { digest: digest_bytes(digest), size_bytes });
    let want = peer_message::Kind::Want(v1::PeerWant { piece: 0, is_stranded: false });
    let messages = [open, want].map(|kind| v1::PeerMessage { kind: Some(kind) });
    let request = tokio_stream::iter(messages).chain(tokio_stream::pending());
    let Ok(response) = v1::peers_client::PeersClient::new(channel).exchange(request).await else {
        return Vec::new();
    };
    let mut messages = response.into_inner();
    while let Ok(Some(message)) = messages.message().await {
        match message.kind {
            Some(peer_message::Kind::Part(part)) => return part.data.into(),
            Some(peer_message::Kind::Refuse(_)) => break,
            _ => {}
        }
    }
    Vec::new()
}

/// Follows every link of the site, and guesses the pages of jobs. `link` signs in.
fn crawl(grid: &Grid, link: Option<&str>) -> Responses {
    let url = link.map_or_else(|| grid.ok(&["site"]), str::to_owned);
    let url = &url[url.find("http://").unwrap()..];
    let authority = url.split('/').nth(2).unwrap().to_owned();
    let site = Address { authority, token: String::new() };
    let cookie = link.map_or_else(String::new, |link| site.sign_in(link));
    let routes = rules::ALL.iter().flat_map(|rule| rule.requests);
    let routes = routes.filter_map(|it| it.strip_prefix("GET ")).filter(|it| *it != "/live");
    let fill = |route: &str, id: u64| {
        let path = route.replace("{unit}", "0").replace("{output}", "stdout");
        let numbered = ["{job}", "{host}", "{volunteer}"];
        numbered.iter().fold(path, |path, name| path.replace(name, &id.to_string()))
    };
    let paths = routes.flat_map(|route| (1..=ID_MAX).map(move |id| fill(route, id)));
    let mut seen: BTreeSet<String> = paths.filter(|path| !path.contains('{')).collect();
    let (mut next, mut pages) = (Vec::from_iter(seen.clone()), Responses::new());
    while let Some(path) = next.pop() {
        let page = site.request("GET", &path, &cookie, "");
        let links = page.body.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next());
        let links = links.map(|link| link.replace("&amp;", "&"));
        next.extend(links.filter(|link| link.starts_with('/') && seen.insert(link.clone())));
        pages.push((path, (page.head + &page.body).into_bytes()));
    }
    pages
}
