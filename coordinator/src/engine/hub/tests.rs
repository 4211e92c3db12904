//! Tests of which stream or watcher each effect wakes.

use manyhands_core::api::effect::Effect;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{PromptEffect, UnmetRequest};

use super::*;

/// A lease request that got nothing.
fn miss(epoch: u64) -> UnmetRequest {
    UnmetRequest { epoch, ..UnmetRequest::default() }
}

fn announce_work(hub: &Hub, count: u32) {
    hub.publish(vec![Effect::WorkReady { job: JobId(1), count }]);
}

/// A host that waits for `want` leases.
fn waiting_host(hub: &Arc<Hub>, host: u64, want: u32) -> HostConnection {
    let connection = hub.connect(HostId(host), Vec::new()).unwrap();
    assert_eq!(connection.park(want, miss(connection.epoch())), None);
    connection
}

fn offered_leases(connection: &mut HostConnection) -> Option<u32> {
    connection.offers.try_recv().ok().map(|offer| offer.leases)
}

#[test]
fn work_is_offered_to_the_longest_waiting_hosts_first() {
    let hub = Hub::new(10);
    let mut connections = [1, 2, 3].map(|host| waiting_host(&hub, host, 2));
    announce_work(&hub, 3);
    assert_eq!(connections.each_mut().map(offered_leases), [Some(2), Some(1), None]);
    announce_work(&hub, 9);
    // The first two hosts have left the queue.
    assert_eq!(connections.each_mut().map(offered_leases), [None, None, Some(2)]);
}

#[test]
fn unused_offer_visits_each_waiting_host_once() {
    let hub = Hub::new(10);
    let [mut first, mut second] = [1, 2].map(|host| waiting_host(&hub, host, 1));
    announce_work(&hub, 1);
    let offer = first.offers.try_recv().unwrap();
    first.park(1, miss(first.epoch()));
    first.forward_offer(offer, 0);
    let offer = second.offers.try_recv().unwrap();
    second.park(1, miss(second.epoch()));
    second.forward_offer(offer, 0);
    assert_eq!((offered_leases(&mut first), offered_leases(&mut second)), (None, None));
}

#[test]
fn offer_to_disconnected_host_goes_to_the_next() {
    let hub = Hub::new(10);
    let first = waiting_host(&hub, 1, 1);
    let mut second = waiting_host(&hub, 2, 1);
    announce_work(&hub, 1);
    drop(first);
    assert_eq!(offered_leases(&mut second), Some(1));
}

#[test]
fn work_announced_during_a_request_is_not_missed() {
    let hub = Hub::new(10);
    let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
    let epoch = connection.epoch();
    announce_work(&hub, 1);
    assert_eq!(connection.park(1, miss(epoch)), Some(Span::ZERO));
    assert_eq!(connection.park(1, miss(connection.epoch())), None);
    announce_work(&hub, 1);
    assert_eq!(
        offered_leases(&mut connection),
        Some(1),
        "the host stays queued after a missed offer"
    );
}

#[test]
fn newer_stream_replaces_the_older() {
    let hub = Hub::new(1);
    let mut older = waiting_host(&hub, 1, 1);
    let mut newer = waiting_host(&hub, 1, 1);
    assert!(older.superseded.is_cancelled() && !newer.superseded.is_cancelled());
    older.unpark();
    announce_work(&hub, 2);
    assert_eq!((offered_leases(&mut older), offered_leases(&mut newer)), (None, Some(1)));
    drop(older);
    assert!(hub.is_connected(HostId(1)), "the newer stream stays registered");
    assert_eq!(hub.connect(HostId(2), Vec::new()).unwrap_err(), HubFull { max: 1 });
}

#[test]
fn aborts_reach_a_slow_host_without_blocking() {
    let hub = Hub::new(1);
    let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
    let abort = |n| {
        let replicas = vec![JobId(1).unit(n).replica(0)];
        hub.publish(vec![Effect::Abort { host: HostId(1), replicas }])
    };
    (0..1_000).for_each(abort);
    assert_eq!(connection.aborts.try_recv().unwrap(), [JobId(1).unit(0).replica(0)]);
}

#[test]
fn earliest_deadline_wins() {
    let hub = Hub::new(1);
    let deadline = hub.deadline();
    for at in [30, 10, 20] {
        hub.publish(vec![Effect::ExpireAt(Timestamp(at))]);
    }
    assert_eq!(*deadline.borrow(), Some(Timestamp(10)));
    hub.clear_deadline();
    assert_eq!(*deadline.borrow(), None);
}

#[test]
fn watcher_sees_only_changes_of_its_job() {
    let hub = Hub::new(1);
    let watcher = hub.watch(JobId(1));
    hub.publish(vec![Effect::JobChanged { job: JobId(2) }]);
    assert!(!watcher.has_changed().unwrap());
    hub.publish(vec![Effect::JobChanged { job: JobId(1) }, Effect::JobChanged { job: JobId(1) }]);
    assert!(watcher.has_changed().unwrap());
}

/// Assignments queue up even if the host is not waiting for work. A disconnected host misses them.
#[test]
fn assignment_reaches_only_the_chosen_host() {
    let hub = Hub::new(10);
    let mut connections = [1, 2].map(|host| hub.connect(HostId(host), Vec::new()).unwrap());
    let assignments = [2, 3, 2].map(|host| PromptEffect { host: HostId(host) });
    hub.publish(assignments.to_vec());
    let count = |connection: &mut HostConnection| {
        std::iter::from_fn(|| connection.assignments.try_recv().ok()).count()
    };
    assert_eq!(connections.each_mut().map(count), [0, 2]);
}
