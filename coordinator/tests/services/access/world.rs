//! A closed grid with one caller of every kind, and the objects that their requests name.

use manyhands_coordinator::config::Browsers;
use manyhands_core::base::digest::Digest;
use manyhands_core::internal::access::Kinds;
use manyhands_core::job::manifest::dependency::{Dependency, Origin};
use manyhands_core::job::manifest::{Artefact, Manifest, Source, profile};
use manyhands_net::link::Channel;
use manyhands_proto::convert::encode_manifest;
use manyhands_proto::identity::Identity;
use manyhands_proto::internal::WireAdminRole;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;
use manyhands_proto::v1::tab_call::Request;
use manyhands_test_support::messages::enrolment;
use prost::Message as _;

use super::probes::Target;
use crate::grid::{Client, Grid, draft, fresh_identity, manifest};
use crate::tab::Tab;
use crate::visitor::{Visitor, with_site};
use crate::worker::Worker;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Ordinary,
    Published,
    Confidential,
    /// The job is published too, but the site requires a sign-in.
    SignIn,
}

pub(super) struct World {
    pub(super) grid: Grid,
    pub(super) mode: Mode,
    pub(super) finished_job: u64,
    /// A job with one leased replica.
    pub(super) open_job: u64,
    pub(super) replica: v1::ReplicaId,
    /// The open job's manifest.
    pub(super) blob: Digest,
    pub(super) blob_bytes: u64,
    /// The host that holds the lease.
    pub(super) holder: Worker,
}

pub(super) struct Persona {
    pub(super) name: &'static str,
    pub(super) identity: Identity,
    pub(super) channel: Channel,
    /// Its session on the site, which began while it could sign in.
    pub(super) visitor: Visitor,
    /// Its kinds for every object, besides those that everybody has.
    kinds: Kinds,
    /// The kinds that it has for certain objects.
    relations: Vec<(Target, Kinds)>,
}

impl Persona {
    async fn new(grid: &Grid, name: &'static str, client: &Client, kinds: Kinds) -> Self {
        let visitor = Visitor::signed_in(grid, client).await;
        Self::with_session(grid, name, (client.identity.clone(), visitor), kinds).await
    }

    async fn with_session(
        grid: &Grid,
        name: &'static str,
        (identity, visitor): (Identity, Visitor),
        kinds: Kinds,
    ) -> Self {
        let has_account = kinds.intersects(Kinds::HOST.or(Kinds::SUSPENDED_HOST).or(Kinds::TAB));
        let relations = Vec::from_iter(has_account.then_some((Target::None, Kinds::ACCOUNT_OWNER)));
        Self { name, channel: grid.connect(&identity).await, identity, visitor, kinds, relations }
    }

    fn with(mut self, kinds: Kinds, targets: &[Target]) -> Self {
        self.relations.extend(targets.iter().map(|target| (*target, kinds)));
        self
    }

    pub(super) fn kinds_for(&self, target: Target, mode: Mode) -> Kinds {
        let mut kinds = self.kinds.or(Kinds::ANYONE);
        if mode != Mode::SignIn || kinds.intersects(Kinds::MEMBER.or(Kinds::SUSPENDED_HOST)) {
            let is_published = matches!(mode, Mode::Published | Mode::SignIn);
            kinds = kinds.or(if is_published { Kinds::PUBLIC } else { Kinds::NOBODY });
            kinds = kinds.or(Kinds::VISITOR);
        }
        let relations = self.relations.iter().filter(|(of, _)| *of == target);
        relations.fold(kinds, |all, (_, kinds)| all.or(*kinds))
    }

    /// Whether it signed in with a recovery code, and so has no key that the grid knows.
    pub(super) fn is_keyless(&self) -> bool {
        self.name == OWNER_BY_CODE
    }
}

const OWNER_BY_CODE: &str = "owner of the recovery code";

impl World {
    pub(super) async fn build(mode: Mode) -> (Self, Vec<Persona>) {
        let grid = Grid::with(|config| {
            with_site(config);
            config.open_enrolment = false;
            let site = config.site.as_mut().unwrap();
            (site.browsers, site.sign_in) = (Browsers::Anonymous, mode == Mode::SignIn);
        })
        .await;
        let mut personas = others(&grid, mode).await;
        let mut submitter = grid.scientist().await;
        submitter.is_confidential = mode == Mode::Confidential;
        let mut hosts = [grid.host_in("").await, grid.host_in("").await, grid.host_in("").await];
        let mut finished_job = 0;
        // Three wrong results suspend the first host.
        for name in ["first", "second", "third"] {
            finished_job = submitter.submit(&manifest(name, 1)).await.job;
            for (host, output) in hosts.iter_mut().zip([name, "right", "right"]) {
                host.compute(output.as_bytes()).await;
            }
            submitter.finished(finished_job).await;
        }
        let [suspended, host, mut holder] = hosts;
        let open = chain(submitter.put(b"start").await.unwrap());
        let open_job = submitter.submit(&open).await.job;
        let replica = holder.lease().await;
        let (bytes, blob) = encode_manifest(&open).unwrap();

        let own = Persona::new(&grid, "submitter", &submitter, Kinds::SCIENTIST).await;
        if matches!(mode, Mode::Published | Mode::SignIn) {
            let path = format!("/jobs/{finished_job}");
            assert_eq!(own.visitor.post(&path, &[("act", "publish")]).await, 303);
        }
        personas.extend([
            own.with(Kinds::SUBMITTER, &[Target::Job]).with(Kinds::READER, &[Target::Blob]),
            Persona::new(&grid, "suspended host", &suspended.client, Kinds::SUSPENDED_HOST).await,
            Persona::new(&grid, "host", &host.client, Kinds::HOST).await,
        ]);
        personas.extend(account(&grid, &holder).await);
        let blob_bytes = bytes.len() as u64;
        (Self { grid, mode, finished_job, open_job, replica, blob, blob_bytes, holder }, personas)
    }
}

/// A job whose units have inputs that a host asks for.
fn chain(digest: Digest) -> Manifest {
    let first =
        Some(Source::Fixed(Artefact { name: "start".into(), digest, bytes: 5, salt: None }));
    let origin = Origin::Previous { first, gathered: Vec::new() };
    let mut draft = draft("open", 2);
    draft.app.profile = profile::DEPENDENT;
    let previous = Dependency::new(origin, "stdout".to_owned(), None);
    Manifest::new(draft).unwrap().with_dependencies(vec![previous]).unwrap()
}

/// The callers of the lease holder's account. The holder is last, since each host erases itself.
async fn account(grid: &Grid, holder: &Worker) -> [Persona; 3] {
    let own = Persona::new(grid, "lease holder", &holder.client, Kinds::HOST).await;
    let code = own.visitor.create_code("recovery").await;
    let session = (fresh_identity(), Visitor::with_recovery_code(grid, &code).await);
    let by_code = Persona::with_session(grid, OWNER_BY_CODE, session, Kinds::NOBODY).await;
    let mut added = Client::new(grid, fresh_identity()).await;
    let code: Invite = code.parse().unwrap();
    added.work.enrol(enrolment("added", code.token().unwrap().as_str())).await.unwrap();
    let added = Persona::new(grid, "unapproved host", &added, Kinds::SUSPENDED_HOST).await;
    [
        by_code.with(Kinds::ACCOUNT_OWNER, &[Target::None, Target::Computer]),
        added.with(Kinds::ACCOUNT_OWNER, &[Target::Computer]),
        own.with(Kinds::ACCOUNT_OWNER, &[Target::Computer])
            .with(Kinds::LEASE_HOLDER, &[Target::Blob, Target::Unit]),
    ]
}

/// The callers who have nothing to do with the jobs.
async fn others(grid: &Grid, mode: Mode) -> Vec<Persona> {
    let mut operator = grid.operator().await;
    let stranger = (fresh_identity(), Visitor::anonymous(grid));
    let mut personas = vec![Persona::with_session(grid, "visitor", stranger, Kinds::NOBODY).await];
    let mut kinds = Kinds::NOBODY;
    for (name, kind, rank) in [
        ("other scientist", Kinds::SCIENTIST, WireAdminRole::Unspecified),
        ("role look", Kinds::VIEWER, WireAdminRole::VIEWER),
        ("role operate", Kinds::OPERATOR, WireAdminRole::OPERATOR),
        ("role own", Kinds::OWNER, WireAdminRole::OWNER),
    ] {
        let client = grid.scientist().await;
        operator
            .admin
            .appoint(v1::AppointRequest { key: client.key(), rank: rank.into() })
            .await
            .unwrap();
        kinds = kinds.or(kind);
        personas.push(Persona::new(grid, name, &client, kinds).await);
    }
    personas.push(Persona::new(grid, "coordinator", &operator, kinds.or(Kinds::COORDINATOR)).await);

    let (scientist, host) = (grid.scientist().await, grid.host_in("").await);
    let rank = WireAdminRole::OWNER.into();
    operator.admin.appoint(v1::AppointRequest { key: scientist.key(), rank }).await.unwrap();
    for (name, client, what) in [
        ("revoked scientist", &scientist, What::Scientist(scientist.key())),
        ("revoked host", &host.client, What::Host(host.host)),
    ] {
        personas.push(Persona::new(grid, name, client, Kinds::NOBODY).await);
        let request = v1::RevokeRequest { what: Some(what), reason: "stolen".to_owned() };
        operator.admin.revoke(request).await.unwrap();
    }
    if mode != Mode::SignIn {
        let identity = fresh_identity();
        let mut tab = Tab::open_as(grid, &identity).await;
        // A tab can sign in once it has credit.
        let mut scientist = grid.scientist().await;
        let job = scientist.submit(&manifest("for a tab", 1)).await.job;
        tab.compute(&identity).await;
        grid.host_in("").await.compute(b"x").await;
        scientist.finished(job).await;
        let reply = tab.call(Request::Login(v1::LoginRequest {})).await.unwrap();
        let visitor = Visitor::with_link(grid, &v1::LoginReply::decode(reply).unwrap().link).await;
        personas.push(Persona::with_session(grid, "tab", (identity, visitor), Kinds::TAB).await);
    }
    personas
}
