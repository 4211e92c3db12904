//! A TCP relay on loopback that breaks connections to the test's own servers.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::Duration;

use manyhands_test_support::servers::variable;

use crate::process::Environment;

/// The S3 server's address.
pub(super) fn s3_server() -> String {
    variable("AWS_ENDPOINT_URL").replace("http://", "")
}

/// Makes a process reach S3 through the relay at `port`.
pub(super) fn endpoint(port: u16) -> Environment {
    vec![("AWS_ENDPOINT_URL", format!("http://127.0.0.1:{port}").into())]
}

/// Calls `serve` with each connection and a new one to `server`, and returns the relay's port. It
/// runs until the tests end.
pub(super) fn relay(
    server: String,
    serve: impl Fn(&TcpStream, &TcpStream) + Send + Sync + 'static,
) -> u16 {
    let (listener, serve) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(serve));
    let port = listener.local_addr().unwrap().port();
    let accept = move || {
        for client in listener.incoming().flatten() {
            let (Ok(server), serve) = (TcpStream::connect(&server), Arc::clone(&serve)) else {
                continue;
            };
            [&client, &server].iter().for_each(|it| it.set_nodelay(true).unwrap());
            thread::Builder::new().spawn(move || serve(&client, &server)).unwrap();
        }
    };
    thread::Builder::new().spawn(accept).unwrap();
    port
}

/// Passes bytes both ways. `inspect` may change each piece from the server, or refuse it, which
/// cuts the connection.
pub(super) fn pass(client: &TcpStream, server: &TcpStream, inspect: impl FnMut(&mut [u8]) -> bool) {
    thread::scope(|scope| {
        scope.spawn(|| copy(client, server, |_| true));
        copy(server, client, inspect);
    });
}

fn copy(mut from: &TcpStream, mut to: &TcpStream, mut inspect: impl FnMut(&mut [u8]) -> bool) {
    let mut buffer = vec![0; 1 << 16];
    while let Ok(count @ 1..) = from.read(&mut buffer) {
        if !inspect(&mut buffer[..count]) || to.write_all(&buffer[..count]).is_err() {
            break;
        }
    }
    [from, to].iter().for_each(|it| drop(it.shutdown(Shutdown::Both)));
}

/// A relay that can delay or withhold the server's responses.
pub(super) struct Valve {
    pub(super) port: u16,
    /// `None` while it is closed.
    delay: Arc<(Mutex<Option<Duration>>, Condvar)>,
}

impl Valve {
    pub(super) fn new(server: String) -> Self {
        let delay = Arc::new((Mutex::new(Some(Duration::ZERO)), Condvar::new()));
        let shared = Arc::clone(&delay);
        let hold = move || {
            let delay = *shared.1.wait_while(shared.0.lock().unwrap(), |it| it.is_none()).unwrap();
            thread::sleep(delay.unwrap());
            true
        };
        Self { port: relay(server, move |client, server| pass(client, server, |_| hold())), delay }
    }

    pub(super) fn open(&self) {
        self.delay(Duration::ZERO);
    }

    pub(super) fn delay(&self, delay: Duration) {
        *self.delay.0.lock().unwrap() = Some(delay);
        self.delay.1.notify_all();
    }

    pub(super) fn close(&self) {
        *self.delay.0.lock().unwrap() = None;
    }
}
