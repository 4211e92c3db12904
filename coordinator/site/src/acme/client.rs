//! Adapts `ureq`, which the program links anyway, to the ACME library's HTTP client trait.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use axum::body::{Body, to_bytes};
use bytes::Bytes;
use futures_util::TryFutureExt as _;
use futures_util::future::BoxFuture;
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use manyhands_net::internal::crypto_provider;
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

const TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: u64 = 1 << 20;

pub(super) struct AcmeClient(Agent);

impl AcmeClient {
    /// Trusts only `root` if it is given, and the usual web PKI roots otherwise.
    pub(super) fn new(root: Option<&Path>) -> Result<Self, ureq::Error> {
        let provider = Arc::new(crypto_provider());
        let mut tls = TlsConfig::builder().unversioned_rustls_crypto_provider(provider);
        if let Some(root) = root {
            let pem = fs::read(root)
                .map_err(|error| io::Error::other(format!("{}: {error}", root.display())))?;
            tls = tls.root_certs(RootCerts::new_with_certs(&[Certificate::from_pem(&pem)?]));
        }
        let config = Agent::config_builder()
            .tls_config(tls.build())
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false);
        Ok(Self(config.build().new_agent()))
    }
}

impl HttpClient for AcmeClient {
    fn request(
        &self,
        request: http::Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let (agent, (head, body)) = (self.0.clone(), request.into_parts());
        let fetch = async move {
            let body = to_bytes(Body::new(body), usize::MAX).await?;
            let task = tokio::task::spawn_blocking(move || {
                let request = http::Request::from_parts(head, ());
                let response = if body.is_empty() {
                    agent.run(request)
                } else {
                    agent.run(request.map(|()| &body[..]))
                };
                let (parts, mut body) = response?.into_parts();
                let body = Bytes::from(body.with_config().limit(RESPONSE_BYTES_MAX).read_to_vec()?);
                Ok(BytesResponse { parts, body: Box::new(body) })
            });
            task.await?
        };
        Box::pin(fetch.map_err(Error::Other))
    }
}
