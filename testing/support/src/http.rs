//! A minimal HTTP client for a worker's web page.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use serde_json::Value;
use socket2::{Domain, Socket, Type};

use crate::process::TIMEOUT;

/// The address of a page.
#[derive(Clone, Debug)]
pub struct Address {
    /// The host and port, such as `127.0.0.1:7655`.
    pub authority: String,
    pub token: String,
}

/// An HTTP response. `head` has the status line and headers, in lower case.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Address {
    /// Parses a URL like `http://127.0.0.1:7655/TOKEN/`.
    pub fn parse(url: &str) -> Self {
        let rest = url.trim().strip_prefix("http://").expect("an address of a page");
        let (authority, token) = rest.split_once('/').expect("an address with a token");
        let token = token.strip_suffix('/').expect("a folder").to_owned();
        Self { authority: authority.to_owned(), token }
    }

    pub fn url(&self) -> String {
        format!("http://{}/{}/", self.authority, self.token)
    }

    pub fn get(&self, name: &str) -> Response {
        self.request("GET", &format!("/{}/{name}", self.token), "", "")
    }

    pub fn post(&self, name: &str, body: &str) -> Response {
        self.request("POST", &format!("/{}/{name}", self.token), "", body)
    }

    /// Signs in to a grid's website with a link, and returns the session's header line.
    pub fn sign_in(&self, link: &str) -> String {
        let path = &link[link.find("/login").expect("a link to sign in")..];
        let head = self.request("POST", path.trim(), "Sec-Fetch-Site: same-origin\r\n", "").head;
        let cookie = head.split("set-cookie: ").nth(1).and_then(|rest| rest.split(';').next());
        format!("Cookie: {}\r\n", cookie.expect("a session"))
    }

    /// Sends a request. Each line of `headers` ends with `\r\n`; a `Host` replaces the default.
    pub fn request(&self, method: &str, path: &str, headers: &str, body: &str) -> Response {
        let mut stream = TcpStream::connect(&self.authority).expect("the page listens");
        stream.set_read_timeout(Some(TIMEOUT)).expect("the timeout is set");
        let host = if headers.contains("Host:") {
            String::new()
        } else {
            format!("Host: {}\r\n", self.authority)
        };
        let length = body.len();
        let head = format!(
            "{method} {path} HTTP/1.1\r\n{host}{headers}Content-Length: {length}\r\n\
             Connection: close\r\n\r\n"
        );
        // The server may reject the request before reading all of it, so ignore write errors.
        drop(stream.write_all(head.as_bytes()).and_then(|()| stream.write_all(body.as_bytes())));
        let mut text = Vec::new();
        drop(stream.read_to_end(&mut text));
        let text = String::from_utf8_lossy(&text).into_owned();
        let (head, body) = text.split_once("\r\n\r\n").expect("an HTTP response");
        let status = head.split(' ').nth(1).and_then(|word| word.parse().ok()).expect("a status");
        Response { status, head: head.to_lowercase(), body: body.to_owned() }
    }
}

impl Response {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).expect("JSON")
    }
}

/// Binds a port on loopback without listening. Linux then assigns it to no other socket, but lets
/// a server listen on it.
pub(crate) fn reserve_port(port: u16) -> std::io::Result<Socket> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.set_reuse_address(true)?;
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], port)).into())?;
    Ok(socket)
}

/// An address for a server. On Linux its port stays reserved until the tests end.
pub fn free_address() -> SocketAddr {
    let socket = reserve_port(0).expect("a free port");
    let address = socket.local_addr().ok().and_then(|it| it.as_socket()).expect("its address");
    if cfg!(target_os = "linux") {
        std::mem::forget(socket);
    }
    address
}
