//! Tests swarm downloads from a peer on the local network, without a coordinator.

use std::sync::{Arc, Mutex};

use manyhands_core::peer::{PeerAddress, Table};
use manyhands_core::swarm::WHOLE_BYTES_MAX;
use manyhands_swarm::{PeerDirectory, Settings};
use tonic::service::Routes;

use super::*;
use crate::cache::Cache;
use crate::clock;
use crate::testing::{self, identity, key};

const BYTES: u64 = 3 * WHOLE_BYTES_MAX + 5;

fn content() -> Vec<u8> {
    (0..BYTES).map(|at| u8::try_from(at * at % 251).unwrap()).collect()
}

fn swarm(number: u8) -> (Swarm, Arc<Mutex<Table>>) {
    let table = Arc::new(Mutex::new(Table::new(key(number), key(0))));
    let settings = Settings {
        identity: identity(number),
        known: PeerDirectory::Table(Arc::clone(&table)),
        is_near_only: true,
        pace: Arc::new(manyhands_swarm::Pacer::new(None)),
    };
    (Swarm::new(settings), table)
}

fn cache(folder: &tempfile::TempDir, swarm: Swarm) -> Cache {
    Cache::open(folder.path(), 10 * BYTES, Some(swarm), crate::cache::Quotas::unlimited()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_supplies_blob_without_coordinator_and_missing_blob_is_transient() {
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];

    let (seeder, _) = swarm(1);
    let (server, _task) = testing::serve(1, Routes::new(seeder.service())).await;
    let seeder_cache = cache(&folders[0], seeder.clone());
    let original = seeder_cache.put(content().into()).await.unwrap();
    let shared_blob = seeder_cache.open_for_sharing(original.digest()).await.unwrap();
    seeder.share(shared_blob.unwrap().1, &[]).unwrap();

    let (leecher, table) = swarm(2);
    let address = PeerAddress::new(server.ip(), server.port()).unwrap();
    table.lock().unwrap().insert_announcement(key(1), address, clock::now()).unwrap();
    let leecher_cache = cache(&folders[1], leecher.clone());
    let pin = leecher_cache.obtain(None, original.digest(), BYTES).await.unwrap();
    assert_eq!(std::fs::read(pin.path()).unwrap(), content());
    let unavailable = Digest::of(b"something else");
    let error = leecher_cache.obtain(None, unavailable, BYTES).await.unwrap_err();
    assert!(error.is_transient(), "{error}");
    seeder.shut_down().await;
    leecher.shut_down().await;
}
