//! Who is woken by what.

use manyhands_core::api::effect::Effect;
use manyhands_core::api::offers::Miss;
use manyhands_core::base::time::Span;

use super::*;

fn miss(epoch: u64) -> Miss {
    Miss { epoch, ..Miss::default() }
}

fn work(hub: &Hub, count: u32) {
    hub.release(vec![Effect::WorkReady { job: JobId(1), count }]);
}

/// A host that waits for `want` leases.
fn waiting(hub: &Arc<Hub>, host: u64, want: u32) -> HostConnection {
    let connection = hub.connect(HostId(host), Vec::new()).unwrap();
    assert_eq!(connection.park(want, miss(connection.epoch())), None);
    connection
}

fn share(connection: &mut HostConnection) -> Option<u32> {
    connection.offers.try_recv().ok().map(|offer| offer.share)
}

#[test]
fn work_wakes_as_many_as_it_takes_longest_waiting_first() {
    let hub = Hub::new(10);
    let mut connections = [1, 2, 3].map(|host| waiting(&hub, host, 2));
    work(&hub, 3);
    assert_eq!(connections.each_mut().map(share), [Some(2), Some(1), None]);
    work(&hub, 9);
    assert_eq!(
        connections.each_mut().map(share),
        [None, None, Some(2)],
        "the others do not wait now"
    );
}

#[test]
fn a_share_that_is_of_no_use_goes_to_the_next_but_never_round_in_circles() {
    let hub = Hub::new(10);
    let [mut first, mut second] = [1, 2].map(|host| waiting(&hub, host, 1));
    work(&hub, 1);
    let offer = first.offers.try_recv().unwrap();
    first.park(1, miss(first.epoch()));
    first.pass_on(offer, 0);
    let offer = second.offers.try_recv().unwrap();
    second.park(1, miss(second.epoch()));
    second.pass_on(offer, 0);
    assert_eq!((share(&mut first), share(&mut second)), (None, None));
}

#[test]
fn an_offer_to_a_host_that_goes_away_is_not_lost() {
    let hub = Hub::new(10);
    let first = waiting(&hub, 1, 1);
    let mut second = waiting(&hub, 2, 1);
    work(&hub, 1);
    drop(first);
    assert_eq!(share(&mut second), Some(1));
}

#[test]
fn work_that_appears_between_asking_and_waiting_is_not_missed() {
    let hub = Hub::new(10);
    let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
    let epoch = connection.epoch();
    work(&hub, 1);
    assert_eq!(connection.park(1, miss(epoch)), Some(Span::ZERO));
    assert_eq!(connection.park(1, miss(connection.epoch())), None);
    work(&hub, 1);
    assert_eq!(share(&mut connection), Some(1), "it waits in line, missed or not");
}

#[test]
fn a_newer_stream_of_a_host_takes_the_connection() {
    let hub = Hub::new(1);
    let mut older = waiting(&hub, 1, 1);
    let mut newer = waiting(&hub, 1, 1);
    assert!(older.superseded.is_cancelled() && !newer.superseded.is_cancelled());
    older.unpark();
    work(&hub, 2);
    assert_eq!((share(&mut older), share(&mut newer)), (None, Some(1)));
    drop(older);
    assert!(hub.is_connected(HostId(1)), "the older one leaves without taking the newer along");
    assert_eq!(hub.connect(HostId(2), Vec::new()).unwrap_err(), HubFull { max: 1 });
}

#[test]
fn aborts_reach_the_host_and_a_slow_one_bounds_them() {
    let hub = Hub::new(1);
    let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
    let abort = |n| {
        let replicas = vec![JobId(1).unit(n).replica(0)];
        hub.release(vec![Effect::Abort { host: HostId(1), replicas }])
    };
    (0..1_000).for_each(abort);
    assert_eq!(connection.aborts.try_recv().unwrap(), [JobId(1).unit(0).replica(0)]);
}

#[test]
fn the_earliest_alarm_counts() {
    let hub = Hub::new(1);
    let alarm = hub.alarm();
    for at in [30, 10, 20] {
        hub.release(vec![Effect::ExpireAt(Timestamp(at))]);
    }
    assert_eq!(*alarm.borrow(), Some(Timestamp(10)));
    hub.silence();
    assert_eq!(*alarm.borrow(), None);
}

#[test]
fn watchers_see_that_something_changed() {
    let hub = Hub::new(1);
    let watcher = hub.watch(JobId(1));
    hub.release(vec![Effect::JobChanged { job: JobId(2) }]);
    assert!(!watcher.has_changed().unwrap());
    hub.release(vec![Effect::JobChanged { job: JobId(1) }, Effect::JobChanged { job: JobId(1) }]);
    assert!(watcher.has_changed().unwrap());
}

/// Whether it waits for work or not, and however often before it looks; a host that is away misses it.
#[test]
fn a_turn_reaches_the_host_that_was_drawn() {
    let hub = Hub::new(10);
    let mut connections = [1, 2].map(|host| hub.connect(HostId(host), Vec::new()).unwrap());
    let turns = [2, 3, 2].map(|host| Effect::Turn { host: HostId(host) });
    hub.release(turns.to_vec());
    let heard = |connection: &mut HostConnection| {
        std::iter::from_fn(|| connection.turns.try_recv().ok()).count()
    };
    assert_eq!(connections.each_mut().map(heard), [0, 2]);
}
