//! The machine is put to sleep: others are told before, so that nobody waits for what was not begun here.
//!
//! logind waits some seconds for whoever asks it to (`InhibitDelayMaxSec`, 5 by default), and tells before and after.

use std::num::NonZeroUsize;
use std::time::Duration;

use manyhands_core::worker::governor::reading::{Fact, Readings};
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use zbus::{Connection, MatchRule, MessageStream, OwnedFd};

use super::bus::LOGIN;
use crate::probe::readings::{SensorGroup, SensorReadings};

const PATH: &str = "/org/freedesktop/login1";
const MANAGER: &str = "org.freedesktop.login1.Manager";

/// How long a look waits for what the bus has sent already.
const LOOK: Duration = Duration::from_millis(5);

/// So long the worker has to give back what it has not begun.
const GIVING_BACK: Duration = Duration::from_secs(2);

/// Most words that wait between two looks.
const QUEUED_MAX: Option<NonZeroUsize> = NonZeroUsize::new(8);

/// See the module.
pub(super) struct Sleep {
    bus: Connection,
    words: MessageStream,
    /// As long as it is open the machine stays awake, for as long as logind allows.
    delay: Option<OwnedFd>,
}

impl Sleep {
    /// Asks to be told, and waited for.
    pub(super) async fn watch(bus: &Connection) -> Option<Self> {
        let rule = MatchRule::builder()
            .msg_type(zbus::message::Type::Signal)
            .path(PATH)
            .interface(MANAGER)
            .member("PrepareForSleep")
            .build()
            .ok()?;
        let words = MessageStream::for_match_rule(rule, bus, QUEUED_MAX).await.ok()?;
        let delay = delay(bus).await;
        Some(Self { bus: bus.clone(), words, delay })
    }

    /// Takes up what was told since the last look. Returns when the machine may sleep.
    pub(super) async fn look(&mut self, sensors: &SensorReadings) {
        while let Ok(Some(Ok(word))) = timeout(LOOK, self.words.next()).await {
            let Ok(is_falling) = word.body().deserialize::<bool>() else { continue };
            let mut readings = Readings::default();
            readings.state(Fact::FallingAsleep, is_falling);
            sensors.say(SensorGroup::Sleep, readings);
            sensors.touch();
            if is_falling {
                tokio::time::sleep(GIVING_BACK).await;
                self.delay = None;
            } else {
                self.delay = delay(&self.bus).await;
            }
        }
    }
}

/// Asks logind to wait before it puts the machine to sleep; `None` where nobody does.
async fn delay(bus: &Connection) -> Option<OwnedFd> {
    let ask = ("sleep", "Manyhands", "gives back what it has not begun", "delay");
    let answer = bus.call_method(Some(LOGIN), PATH, Some(MANAGER), "Inhibit", &ask).await;
    answer.ok()?.body().deserialize().ok()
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

    /// As much of logind as matters: it keeps one end of each delay, and sees when the other is closed.
    #[derive(Default)]
    struct Login(Mutex<Vec<UnixStream>>);

    #[interface(name = "org.freedesktop.login1.Manager")]
    impl Login {
        fn inhibit(&self, what: &str, _who: &str, _why: &str, mode: &str) -> OwnedFd {
            assert_eq!((what, mode), ("sleep", "delay"));
            let (kept, given) = UnixStream::pair().unwrap();
            self.0.lock().unwrap().push(kept);
            std::os::fd::OwnedFd::from(given).into()
        }

        #[zbus(signal)]
        async fn prepare_for_sleep(emitter: &SignalEmitter<'_>, start: bool) -> zbus::Result<()>;
    }

    #[tokio::test]
    async fn the_machine_sleeps_when_others_were_told_and_is_waited_for_again() {
        let (here, there) = UnixStream::pair().unwrap();
        let server = Builder::unix_stream(there)
            .server(Guid::generate())
            .p2p()
            .serve_at(PATH, Login::default());
        let client = Builder::unix_stream(here).p2p();
        let (server, client) = tokio::try_join!(server.build(), client.build()).unwrap();
        let login = server.object_server().interface::<_, Login>(PATH).await.unwrap();
        let sensors = SensorReadings::default();
        let mut sleep = Sleep::watch(&client).await.unwrap();
        let is_falling = |sensors: &SensorReadings| sensors.readings().fact(&Fact::FallingAsleep);
        assert_eq!(is_falling(&sensors), None);

        for (start, delays) in [(true, 1), (false, 2)] {
            login.prepare_for_sleep(start).await.unwrap();
            while is_falling(&sensors) != Some(start) {
                sleep.look(&sensors).await;
            }
            sensors.touched().await;
            assert_eq!(login.get().await.0.lock().unwrap().len(), delays);
        }
        let mut delays = std::mem::take(&mut *login.get().await.0.lock().unwrap());
        // The first one was closed when others had been told; the second one is held.
        assert_eq!(delays[0].read(&mut [0]).unwrap(), 0);
        delays[1].set_nonblocking(true).unwrap();
        assert!(delays[1].read(&mut [0]).is_err());
    }
}
