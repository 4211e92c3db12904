//! A minimal HTTP client that visits the website as a browser would.

use std::net::SocketAddr;

use manyhands_coordinator::{Config, SiteConfig};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::grid::{Client, Grid};

/// The header that a browser sends with a form from the site's own pages.
pub(crate) const SAME_ORIGIN: &str = "Sec-Fetch-Site: same-origin\r\n";

pub(crate) fn with_site(config: &mut Config) {
    config.site = Some(SiteConfig::on("127.0.0.1:0".parse().unwrap()));
}

/// A browser session. Responses are returned as text, including their headers.
pub(crate) struct Visitor {
    site: SocketAddr,
    cookie: String,
}

impl Visitor {
    pub(crate) fn anonymous(grid: &Grid) -> Self {
        let site = grid.site.as_ref().unwrap().split('/').nth(2).unwrap().parse().unwrap();
        Self { site, cookie: String::new() }
    }

    pub(crate) async fn signed_in(grid: &Grid, client: &Client) -> Self {
        let link =
            manyhands_proto::site::login(grid.connect(&client.identity).await).await.unwrap();
        Self::with_link(grid, &link).await
    }

    pub(crate) async fn with_link(grid: &Grid, link: &str) -> Self {
        let (path, visitor) = (&link[link.find("/login").unwrap()..], Self::anonymous(grid));
        assert!(!visitor.get(path).await.contains("set-cookie"), "a GET request must not sign in");
        let response = visitor.request("POST", path, SAME_ORIGIN, "").await;
        assert_eq!(visitor.post(path, &[]).await, 403, "a link works once");
        visitor.with_cookie_of(&response)
    }

    pub(crate) async fn with_recovery_code(grid: &Grid, code: &str) -> Self {
        let visitor = Self::anonymous(grid);
        let response = visitor.submit("/login", &[("code", code)]).await;
        visitor.with_cookie_of(&response)
    }

    /// Creates a `link` or a `recovery` code for the signed-in volunteer.
    pub(crate) async fn create_code(&self, kind: &str) -> String {
        let page = self.submit("/me/account", &[("act", kind)]).await;
        let (_, secret) = page.split_once("id=\"secret\"").expect(&page);
        let code = &secret[secret.find("manyhands://").unwrap()..];
        code[..code.find('<').unwrap()].replace("&amp;", "&")
    }

    fn with_cookie_of(self, response: &str) -> Self {
        let (cookie, _) = response
            .split_once("set-cookie: ")
            .unwrap()
            .1
            .split_once("; HttpOnly; SameSite=Lax; Path=/")
            .unwrap();
        Self { cookie: cookie.to_owned(), ..self }
    }

    pub(crate) async fn get(&self, path: &str) -> String {
        self.request("GET", path, "", "").await
    }

    pub(crate) async fn status(&self, path: &str) -> u16 {
        status(&self.get(path).await)
    }

    pub(crate) async fn post(&self, path: &str, fields: &[(&str, &str)]) -> u16 {
        status(&self.submit(path, fields).await)
    }

    pub(crate) async fn submit(&self, path: &str, fields: &[(&str, &str)]) -> String {
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        self.request("POST", path, SAME_ORIGIN, &form).await
    }

    pub(crate) async fn request(
        &self,
        method: &str,
        path: &str,
        headers: &str,
        body: &str,
    ) -> String {
        let mut response = Vec::new();
        self.send(method, path, headers, body).await.read_to_end(&mut response).await.unwrap();
        String::from_utf8_lossy(&response).into_owned()
    }

    /// Reloads `path` on every live update until it contains `text`.
    pub(crate) async fn wait_for(&self, path: &str, text: &str) {
        let mut changes = self.send("GET", "/live", "", "").await;
        for _ in 0..12 {
            if self.get(path).await.contains(text) {
                return;
            }
            assert_ne!(changes.read(&mut [0; 4_096]).await.unwrap(), 0);
        }
        panic!("no {text} in {}", self.get(path).await);
    }

    pub(crate) async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &str,
        body: &str,
    ) -> TcpStream {
        let (Self { site, cookie }, length) = (self, body.len());
        let request = format!(
            "{method} {path} HTTP/1.0\r\nHost: {site}\r\nCookie: {cookie}\r\n{headers}\
             Content-Type: application/x-www-form-urlencoded\r\n\
             Content-Length: {length}\r\n\r\n{body}"
        );
        let mut stream = TcpStream::connect(site).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        stream
    }
}

pub(crate) fn status(response: &str) -> u16 {
    response.split(' ').nth(1).unwrap().parse().unwrap()
}
