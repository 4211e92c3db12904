//! The site behind nginx with `deploy/nginx.conf`.

use std::fs;
use std::io::{ErrorKind, Read as _};
use std::net::TcpStream;
use std::process::Command;
use std::sync::Arc;

use manyhands_net::internal::crypto_provider;
use manyhands_test_support::campaign_size;
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use crate::grid::{Grid, JobNumber, dice_module};
use crate::http::free_address;
use crate::process::Process;

/// A scientist's browser.
struct Visitor {
    agent: Agent,
    site: String,
    cookie: String,
}

impl Visitor {
    fn get(&self, path: &str) -> ureq::http::Response<ureq::Body> {
        self.agent
            .get(format!("{}{path}", self.site))
            .header("cookie", &self.cookie)
            .call()
            .unwrap()
    }

    /// Uploads files as a folder, and returns the response body.
    fn upload(&self, files: &[(&str, Vec<u8>)]) -> String {
        let mut body = Vec::new();
        for (name, bytes) in files {
            let head = format!("form-data; name=\"folder\"; filename=\"job/{name}\"");
            body.extend(format!("--cut\r\ncontent-disposition: {head}\r\n\r\n").bytes());
            body.extend([bytes, &b"\r\n"[..]].concat());
        }
        body.extend(b"--cut--\r\n");
        let request = self.agent.post(format!("{}/submit", self.site));
        let request = request.header("cookie", &self.cookie).header("origin", &self.site);
        let request = request.header("content-type", "multipart/form-data; boundary=cut");
        request.send(&body).unwrap().body_mut().read_to_string().unwrap()
    }
}

fn start() -> Result<(Grid, Process, Visitor), String> {
    let version = Command::new("nginx").arg("-v").output();
    version.map_err(|_error| "needs nginx (Debian: apt-get install nginx-light)")?;
    let (inner, outer) = (free_address(), free_address());
    let site = format!("https://{outer}");
    let grid = Grid::start_with(&format!("site = {{ listen = '{inner}', address = '{site}' }}"));
    let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    fs::write(grid.path("fullchain.pem"), identity.cert.pem()).unwrap();
    fs::write(grid.path("privkey.pem"), identity.signing_key.serialize_pem()).unwrap();
    let shipped = include_str!("../../../deploy/nginx.conf")
        .replace("listen 443", &format!("listen {outer}"))
        .replace("127.0.0.1:8080", &inner.to_string())
        .replace("/etc/ssl/grid.example.org/", &grid.text(""));
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let folders = folders.map(|kind| format!("{kind}_temp_path {kind};")).concat();
    let config = format!(
        "daemon off; master_process off; pid nginx.pid; events {{}}\n\
         http {{ access_log off; {folders}\n{shipped} }}"
    );
    fs::write(grid.path("nginx.conf"), config).unwrap();
    let mut nginx = Command::new("nginx");
    nginx.args(["-p", &grid.text(""), "-e", "nginx.log", "-c", &grid.text("nginx.conf")]);
    let nginx = Process::spawn(nginx);
    grid.wait_until(|_| TcpStream::connect(outer).is_ok());

    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(crypto_provider()))
        .root_certs(RootCerts::from([Certificate::from_der(identity.cert.der()).to_owned()]));
    let agent = Agent::config_builder().proxy(None).max_redirects(0).tls_config(tls.build());
    let agent = agent.build().new_agent();
    let login = agent.post(grid.ok(&["site"]).trim()).header("origin", &site).send_empty().unwrap();
    let cookie = login.headers()["set-cookie"].to_str().unwrap();
    assert!(cookie.starts_with("__Host-") && cookie.contains("; Secure"), "{cookie}");
    let cookie = cookie.split(';').next().unwrap().to_owned();
    Ok((grid, nginx, Visitor { agent, site, cookie }))
}

pub(crate) fn nginx_passes_on_damage_and_broken_downloads() -> Result<(), String> {
    let (mut grid, _nginx, visitor) = start()?;
    // 40 MB of results are more than sockets can buffer.
    let units: u32 = campaign_size(100, 2_000);
    let job_file = fs::read(grid.dice(units, "")).unwrap();
    let response = visitor.upload(&[
        ("dice.toml", job_file),
        ("dice.wasm", dice_module(40_000_000 / units)),
        ("log 12:30.txt", vec![b'x'; 2 << 20]),
    ]);
    assert!(response.contains("Files skipped") && response.contains("log 12:30.txt"), "{response}");
    grid.add_worker("ada", "ada", "");
    let results = grid.finish(JobNumber(1));
    grid.stop_worker("ada");

    let damaged = campaign_size("07-stdout", "0007-stdout");
    fs::write(grid.blob(&results[damaged]), "damaged").unwrap();
    let mut archive = Vec::new();
    visitor.get("/jobs/1/results.zip").into_body().into_reader().read_to_end(&mut archive).unwrap();
    let archive = rawzip::ZipArchive::from_slice(&archive).unwrap();
    let (mut entries, mut intact, mut missing) = (archive.entries(), 0, Vec::new());
    while let Some(entry) = entries.next_entry().unwrap() {
        let data = archive.get_entry(entry.wayfinder()).unwrap().data();
        match str::from_utf8(entry.file_path().as_bytes()).unwrap() {
            "MISSING.txt" => missing = data.to_vec(),
            name => intact += u32::from(results[name] == data),
        }
    }
    assert!(missing.ends_with(format!("\n\n{damaged}\n").as_bytes()));
    assert_eq!(intact, units - 1);
    grid.wait_until(|grid| grid.ok(&["why", "job", "1"]).contains("damaged"));

    let download = visitor.get("/jobs/1/results.zip");
    assert!(
        download.headers()["content-disposition"].to_str().unwrap().ends_with("-incomplete.zip")
    );
    grid.stop_coordinator();
    let error = download.into_body().into_reader().read_to_end(&mut Vec::new()).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::UnexpectedEof, "{error}");
    Ok(())
}
