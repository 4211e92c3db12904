//! A TCP relay that drops its connections at regular intervals of traffic.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;

/// A relay to a port on the loopback interface. Its threads end with the test's process.
pub(crate) struct Line {
    address: String,
    target: String,
    meter: Arc<Meter>,
}

struct Meter {
    drop_bytes: u64,
    /// The bytes sent in both directions, and the number at which the line stalls.
    traffic: Mutex<(u64, u64)>,
    limit_changed: Condvar,
}

impl Line {
    pub(crate) fn to(port: &str, drop_bytes: u64) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (traffic, limit_changed) = (Mutex::new((0, u64::MAX)), Condvar::new());
        let line = Self {
            address: listener.local_addr().unwrap().to_string(),
            target: format!("127.0.0.1:{port}"),
            meter: Arc::new(Meter { drop_bytes, traffic, limit_changed }),
        };
        let (target, meter) = (line.target.clone(), Arc::clone(&line.meter));
        spawn(move || {
            for client in listener.incoming().flatten() {
                let Ok(server) = TcpStream::connect(&target) else { continue };
                let sockets = Arc::new([client, server]);
                for (from, to) in [(0, 1), (1, 0)] {
                    let (sockets, meter) = (Arc::clone(&sockets), Arc::clone(&meter));
                    spawn(move || meter.relay(&sockets[from], &sockets[to]));
                }
            }
        });
        line
    }

    /// Replaces the coordinator's address in an invite.
    pub(crate) fn redirect(&self, invite: &str) -> String {
        invite.replace(&self.target, &self.address)
    }

    pub(crate) fn sent(&self) -> u64 {
        self.meter.traffic.lock().unwrap().0
    }

    pub(crate) fn stall_at(&self, bytes: u64) {
        self.meter.traffic.lock().unwrap().1 = bytes;
        self.meter.limit_changed.notify_all();
    }

    pub(crate) fn is_stalled(&self) -> bool {
        let (sent, limit) = *self.meter.traffic.lock().unwrap();
        sent >= limit
    }
}

impl Meter {
    fn relay(&self, mut from: &TcpStream, mut to: &TcpStream) {
        let mut buffer = vec![0; 64 << 10];
        to.set_nodelay(true).unwrap();
        while let Ok(count @ 1..) = from.read(&mut buffer)
            && self.admit(count as u64)
            && to.write_all(&buffer[..count]).is_ok()
        {}
        [from, to].iter().for_each(|socket| drop(socket.shutdown(Shutdown::Both)));
    }

    /// Counts bytes, once the line is not stalled. Returns `false` if the connection drops.
    fn admit(&self, bytes: u64) -> bool {
        let traffic = self.traffic.lock().unwrap();
        let mut traffic = self.limit_changed.wait_while(traffic, |it| it.0 >= it.1).unwrap();
        let before = traffic.0;
        traffic.0 += bytes;
        before / self.drop_bytes == traffic.0 / self.drop_bytes
    }
}

fn spawn(task: impl FnOnce() + Send + 'static) {
    thread::Builder::new().name("line".to_owned()).spawn(task).unwrap();
}
