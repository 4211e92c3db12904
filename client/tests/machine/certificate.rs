//! The site gets its certificate from Pebble, the ACME test server of Let's Encrypt.

use std::fs;
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use manyhands_net::internal::crypto_provider;
use serde_json::json;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use crate::grid::Grid;
use crate::http::free_address;

struct Pebble(Child);

impl Drop for Pebble {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Fetches a page over HTTPS, trusting only the certificate `root`.
fn get(address: &str, root: &str) -> Result<String, ureq::Error> {
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(crypto_provider()))
        .root_certs(RootCerts::new_with_certs(&[Certificate::from_pem(root.as_bytes())?]));
    let agent =
        ureq::Agent::config_builder().proxy(None).tls_config(tls.build()).build().new_agent();
    agent.get(address).call()?.body_mut().read_to_string()
}

pub(crate) fn site_obtains_and_stores_a_certificate() -> Result<(), String> {
    let mut grid = Grid::start();
    let [site, authority, management] = [(); 3].map(|()| free_address());
    let (identity, file) = (
        rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap(),
        grid.text("pebble.pem"),
    );
    fs::write(&file, identity.cert.pem() + &identity.signing_key.serialize_pem()).unwrap();
    let config = json!({ "pebble": {
        "listenAddress": authority, "managementListenAddress": management,
        "certificate": file, "privateKey": file, "tlsPort": site.port(),
    }});
    fs::write(grid.path("pebble.json"), config.to_string()).unwrap();
    let pebble = Command::new("pebble")
        .args(["-config", &grid.text("pebble.json")])
        .envs([("PEBBLE_VA_NOSLEEP", "1"), ("PEBBLE_WFE_NONCEREJECT", "0")])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    let pebble = Pebble(pebble.map_err(|_error| "needs Pebble (Debian: apt-get install pebble)")?);
    grid.wait_until(|_| [authority, management].iter().all(|it| TcpStream::connect(it).is_ok()));
    let root = get(&format!("https://{management}/roots/0"), &identity.cert.pem()).unwrap();

    let address = format!("https://localhost:{}", site.port());
    grid.set(&format!(
        "site = {{ listen = '{site}', address = '{address}', \
         acme = 'https://{authority}/dir', acme_root = '{file}' }}\n"
    ));
    let is_served =
        |_: &Grid| get(&address, &root).is_ok_and(|page| page.contains("Lend your computer"));
    grid.crash_coordinator();
    grid.wait_until(is_served);
    assert!(grid.ok(&["site"]).starts_with(&format!("{address}/login/")));
    drop(pebble);
    grid.crash_coordinator();
    grid.wait_until(is_served);

    // The stored certificate also works as one that the operator supplies.
    let mut paths =
        fs::read_dir(grid.path("coordinator/acme")).unwrap().map(|it| it.unwrap().path());
    let pem = paths.find(|path| path.extension().is_some_and(|it| it == "pem")).unwrap();
    fs::write(
        grid.path("coordinator.toml"),
        format!("[site]\nlisten = '{site}'\ncertificate = {pem:?}\nkey = {pem:?}"),
    )
    .unwrap();
    grid.crash_coordinator();
    assert!(is_served(&grid));
    Ok(())
}
