//! Tests the `Chosen` service, with which two workers exchange commitments: signed statements that
//! they have finished self-assigned units.

use manyhands_core::trust::statement::Class;
use tokio::task::JoinSet;
use tonic::service::Routes;

use super::*;
use crate::testing::{self, identity, key};

const PEER: u8 = 3;
const CLIENT: u8 = 4;
const MANIFEST: Digest = Digest([7; 32]);
const OTHER: Digest = Digest([8; 32]);

fn commitment(host: u8, unit: u32) -> Commitment {
    let class = Class::Outputs { answer: Digest([1; 32]), work: 5 };

    Commitment::new(MANIFEST, unit, key(host), class, &[host; 32])
}

/// Serves `service` as `PEER`. Returns a worker that knows this peer, and the server's task.
async fn client_of(service: impl Chosen) -> (Peers, JoinSet<()>) {
    let service = ChosenServer::new(service).max_decoding_message_size(CHOSEN_BYTES_MAX);
    let (address, task) = testing::serve(PEER, Routes::new(service)).await;
    (Peers::for_test(CLIENT, Some((PEER, address)), None), task)
}

/// Returns a client, a serving peer, and the server's task.
async fn pair(peer_knows_client: bool) -> (Peers, Peers, JoinSet<()>) {
    // This address is never dialled.
    let known = peer_knows_client.then(|| (CLIENT, "127.0.0.1:7777".parse().unwrap()));
    let peer = Peers::for_test(PEER, known, None);
    let (client, task) = client_of(CommitmentService(peer.shared.clone().unwrap())).await;
    (client, peer, task)
}

/// Makes `worker` self-assign in `job`, and publish `commitment`.
fn finish(worker: &Peers, job: Digest, commitment: Commitment) {
    worker.set_self_assigned_jobs(&BTreeSet::from([job]));
    worker.commit(commitment);
}

async fn exchange(client: &Peers) -> bool {
    let shared = client.shared.as_ref().unwrap();
    shared.exchange_commitments(&mut BTreeSet::new(), &mut clock::seeded_rng()).await
}

#[tokio::test]
async fn both_sides_learn_the_units_of_the_other() {
    let (client, peer, _task) = pair(true).await;
    finish(&peer, MANIFEST, commitment(PEER, 1));
    finish(&client, MANIFEST, commitment(CLIENT, 2));
    assert!(exchange(&client).await);
    let done = |worker: &Peers| [1, 2].map(|unit| worker.is_done_by_peer(&MANIFEST, unit));
    assert_eq!((done(&client), done(&peer)), ([true, false], [false, true]));
    // The end of an outage clears all commitments.
    client.set_self_assigned_jobs(&BTreeSet::new());
    client.set_self_assigned_jobs(&BTreeSet::from([MANIFEST]));
    assert_eq!(done(&client), [false, false]);
}

#[tokio::test]
async fn unknown_caller_is_served_but_not_trusted() {
    let (client, peer, _task) = pair(false).await;
    finish(&peer, MANIFEST, commitment(PEER, 1));
    finish(&client, MANIFEST, commitment(CLIENT, 2));
    assert!(exchange(&client).await);
    assert!(client.is_done_by_peer(&MANIFEST, 1) && !peer.is_done_by_peer(&MANIFEST, 2));
}

#[tokio::test]
async fn commitments_of_untracked_jobs_are_neither_sent_nor_stored() {
    let (client, peer, _task) = pair(true).await;
    finish(&peer, OTHER, commitment(PEER, 1));
    finish(&client, MANIFEST, commitment(CLIENT, 2));
    assert!(exchange(&client).await);
    assert!(!client.is_done_by_peer(&MANIFEST, 1));
    peer.set_self_assigned_jobs(&BTreeSet::from([MANIFEST, OTHER]));
    assert!(!peer.is_done_by_peer(&MANIFEST, 2));
}

/// Returns the same response to every request.
struct FixedReply(ChosenUnits);

#[tonic::async_trait]
impl Chosen for FixedReply {
    async fn compare(
        &self,
        _request: Request<ChosenUnits>,
    ) -> Result<Response<ChosenUnits>, Status> {
        Ok(Response::new(self.0.clone()))
    }
}

#[tokio::test]
async fn commitments_for_another_host_or_job_are_rejected() {
    let signed = |host| chosen::sign(&identity(host), commitment(host, 1));
    let wrong_host = chosen::message(&MANIFEST, &[signed(CLIENT)]);
    let wrong_job = chosen::message(&OTHER, &[]);
    let valid = chosen::message(&MANIFEST, &[signed(PEER)]);
    for (reply, is_accepted) in [(wrong_host, false), (wrong_job, false), (valid, true)] {
        let (client, _task) = client_of(FixedReply(reply)).await;
        client.set_self_assigned_jobs(&BTreeSet::from([MANIFEST]));
        assert!(exchange(&client).await);
        assert_eq!(client.is_done_by_peer(&MANIFEST, 1), is_accepted);
    }
}

#[tokio::test]
async fn worker_without_peers_exchanges_nothing() {
    assert!(!exchange(&Peers::for_test(CLIENT, None, None)).await);
}
