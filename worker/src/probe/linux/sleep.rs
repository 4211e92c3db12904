//! Detects an imminent suspend, so that the worker can return its unstarted units first.
//!
//! Logind signals before and after a suspend, and waits for the holders of a delay inhibitor
//! (`InhibitDelayMaxSec`, 5 s by default).

use std::num::NonZeroUsize;
use std::time::Duration;

use manyhands_core::worker::governor::reading::{Fact, Readings};
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use zbus::{Connection, MatchRule, MessageStream, OwnedFd};

use crate::probe::readings::{SensorGroup, SensorReadings};

pub(super) const LOGIND: &str = "org.freedesktop.login1";
pub(super) const LOGIND_PATH: &str = "/org/freedesktop/login1";
pub(super) const LOGIND_MANAGER: &str = "org.freedesktop.login1.Manager";

/// How long a poll waits for signals that the bus has already sent.
const POLL_TIMEOUT: Duration = Duration::from_millis(5);

/// The time that the worker gets to return its unstarted units.
const SLEEP_DELAY: Duration = Duration::from_secs(2);

/// The number of signals that can queue between two polls.
const QUEUED_MAX: Option<NonZeroUsize> = NonZeroUsize::new(8);

/// Watches logind's `PrepareForSleep` signal.
pub(super) struct SleepWatcher {
    bus: Connection,
    signals: MessageStream,
    /// While this is open, logind delays a suspend, up to its limit.
    inhibitor: Option<OwnedFd>,
}

impl SleepWatcher {
    /// Subscribes to the signal and takes a delay inhibitor.
    pub(super) async fn watch(bus: &Connection) -> Option<Self> {
        let rule = MatchRule::builder()
            .msg_type(zbus::message::Type::Signal)
            .path(LOGIND_PATH)
            .interface(LOGIND_MANAGER)
            .member("PrepareForSleep")
            .build()
            .ok()?;
        let signals = MessageStream::for_match_rule(rule, bus, QUEUED_MAX).await.ok()?;
        let inhibitor = inhibit_sleep(bus).await;
        Some(Self { bus: bus.clone(), signals, inhibitor })
    }

    /// Handles the signals since the last poll. Returns once the machine may sleep.
    pub(super) async fn poll(&mut self, sensors: &SensorReadings) {
        while let Ok(Some(Ok(signal))) = timeout(POLL_TIMEOUT, self.signals.next()).await {
            let Ok(is_suspending) = signal.body().deserialize::<bool>() else { continue };
            let mut readings = Readings::default();
            readings.set_fact(Fact::FallingAsleep, is_suspending);
            sensors.publish(SensorGroup::Sleep, readings);
            sensors.notify();
            if is_suspending {
                tokio::time::sleep(SLEEP_DELAY).await;
                self.inhibitor = None;
            } else {
                self.inhibitor = inhibit_sleep(&self.bus).await;
            }
        }
    }
}

/// Takes a delay inhibitor for suspend. Returns `None` if logind is unavailable.
async fn inhibit_sleep(bus: &Connection) -> Option<OwnedFd> {
    let args = ("sleep", "Manyhands", "Returning unstarted units to the coordinator", "delay");
    let reply =
        bus.call_method(Some(LOGIND), LOGIND_PATH, Some(LOGIND_MANAGER), "Inhibit", &args).await;
    reply.ok()?.body().deserialize().ok()
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::os::unix::net::UnixStream;
    use std::sync::Mutex;

    use zbus::connection::Builder;
    use zbus::object_server::SignalEmitter;
    use zbus::{Guid, interface};

    use super::*;

    /// A fake logind. It holds one end of each inhibitor, to observe when the other end closes.
    #[derive(Default)]
    struct FakeLogind(Mutex<Vec<UnixStream>>);

    #[interface(name = "org.freedesktop.login1.Manager")]
    impl FakeLogind {
        fn inhibit(&self, what: &str, _who: &str, _why: &str, mode: &str) -> OwnedFd {
            assert_eq!((what, mode), ("sleep", "delay"));
            let (server_end, client_end) = UnixStream::pair().unwrap();
            self.0.lock().unwrap().push(server_end);
            std::os::fd::OwnedFd::from(client_end).into()
        }

        #[zbus(signal)]
        async fn prepare_for_sleep(emitter: &SignalEmitter<'_>, start: bool) -> zbus::Result<()>;
    }

    #[tokio::test]
    async fn inhibitor_is_released_before_suspend_and_retaken_after() {
        let (client, server) = UnixStream::pair().unwrap();
        let server = Builder::unix_stream(server)
            .server(Guid::generate())
            .p2p()
            .serve_at(LOGIND_PATH, FakeLogind::default());
        let client = Builder::unix_stream(client).p2p();
        let (server, client) = tokio::try_join!(server.build(), client.build()).unwrap();
        let logind = server.object_server().interface::<_, FakeLogind>(LOGIND_PATH).await.unwrap();
        let sensors = SensorReadings::default();
        let mut sleep = SleepWatcher::watch(&client).await.unwrap();
        let is_suspending =
            |sensors: &SensorReadings| sensors.readings().fact(&Fact::FallingAsleep);
        assert_eq!(is_suspending(&sensors), None);

        for (start, inhibitors) in [(true, 1), (false, 2)] {
            logind.prepare_for_sleep(start).await.unwrap();
            while is_suspending(&sensors) != Some(start) {
                sleep.poll(&sensors).await;
            }
            sensors.changed().await;
            assert_eq!(logind.get().await.0.lock().unwrap().len(), inhibitors);
        }
        let mut inhibitors = std::mem::take(&mut *logind.get().await.0.lock().unwrap());
        // The first inhibitor was released before the suspend, and the second is still held.
        assert_eq!(inhibitors[0].read(&mut [0]).unwrap(), 0);
        inhibitors[1].set_nonblocking(true).unwrap();
        assert!(inhibitors[1].read(&mut [0]).is_err());
    }
}
