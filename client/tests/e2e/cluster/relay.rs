//! A TCP relay on loopback that breaks connections to the test's own servers.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;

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
