//! Gets the site's certificate from an authority such as Let's Encrypt, and a new one in time (RFC 8555).
//!
//! That the name is ours is proved in a handshake on the site's own port (RFC 8737), so no second port is needed.

mod fetcher;

use std::error::Error;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use instant_acme::{
    Account, AuthorizationStatus, ChallengeType, Identifier, NewAccount, NewOrder, OrderStatus,
    RetryPolicy,
};
use manyhands_core::base::digest::Digest;
use manyhands_net::http_server::{Certificate, CertificateError};
use manyhands_os::disk;
use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::sign::CertifiedKey;

use self::fetcher::Fetcher;
use super::validity::Validity;
use crate::clock;
use crate::config::SiteConfig;

/// Time between two checks, and the pause after a first failure.
const EVERY: Duration = Duration::from_secs(15 * 60);

/// The pause doubles up to this. Let's Encrypt forgives one failed validation a day, and pauses
/// issuance for a name that keeps failing more often.
const BACKOFF_MAX: Duration = Duration::from_secs(24 * 3_600);

type Failure = Box<dyn Error + Send + Sync>;

/// See the module.
#[derive(Debug)]
pub(super) struct Acme {
    directory: String,
    root: Option<PathBuf>,
    name: String,
    /// Key and certificates together, so that they are replaced together. The account lies beside it.
    file: PathBuf,
    certificate: Certificate,
}

impl Acme {
    pub(super) fn new(config: &SiteConfig, mut file: PathBuf) -> Result<Self, CertificateError> {
        let directory = config.acme.clone().unwrap_or_default();
        let address = config.address.as_ref().and_then(|it| it.parse::<http::Uri>().ok());
        let name = address.as_ref().and_then(http::Uri::host).unwrap_or_default().to_owned();
        // Another name, or another authority after a trial, begins anew.
        file.push(format!("{}.pem", Digest::of(format!("{name} {directory}").as_bytes())));
        let certificate = Certificate::new(&file, &file)?;
        Ok(Self { directory, root: config.acme_root.clone(), name, file, certificate })
    }

    pub(super) fn certificate(&self) -> Certificate {
        self.certificate.clone()
    }

    /// Goes on until it is dropped.
    pub(super) async fn keep_renewed(self) {
        let mut failures = 0;
        loop {
            let due = Validity::of(&self.certificate).map(Validity::renew_at_s);
            if due.is_some_and(|due| due > (clock::now().0 / 1_000).cast_signed()) {
                failures = 0;
            } else if let Err(error) = Box::pin(self.order()).await {
                failures += 1;
                let retry_in_s = pause(failures).as_secs();
                tracing::warn!(%error, name = self.name, retry_in_s, "the site got no certificate");
            } else {
                failures = 0;
                tracing::info!(name = self.name, "the site has a new certificate");
            }
            self.certificate.prove(None);
            tokio::time::sleep(pause(failures)).await;
        }
    }

    async fn order(&self) -> Result<(), Failure> {
        let names = [Identifier::Dns(self.name.clone())];
        let mut order = self.account().await?.new_order(&NewOrder::new(&names)).await?;
        let mut authorizations = order.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.status == AuthorizationStatus::Pending {
                let mut challenge = authorization
                    .challenge(ChallengeType::TlsAlpn01)
                    .ok_or("the authority does not offer tls-alpn-01")?;
                self.certificate.prove(Some(proof(
                    &self.name,
                    challenge.key_authorization().digest().as_ref(),
                )?));
                challenge.set_ready().await?;
            }
        }
        let patience = RetryPolicy::new().timeout(Duration::from_secs(120));
        if order.poll_ready(&patience).await? != OrderStatus::Ready {
            return Err("the authority does not reach this site on port 443 of its name".into());
        }
        let key = order.finalize().await?;
        let chain = order.poll_certificate(&patience).await?;
        self.keep("pem", (key + &chain).as_bytes())?;
        self.certificate.read()?;
        Ok(())
    }

    async fn account(&self) -> Result<Account, Failure> {
        let account = Account::builder_with_http(Box::new(Fetcher::new(self.root.as_deref())?));
        let path = self.file.with_extension("json");
        match fs::read(&path).map(|kept| serde_json::from_slice(&kept)) {
            Ok(Ok(credentials)) => return Ok(account.from_credentials(credentials).await?),
            Ok(Err(error)) => {
                tracing::warn!(file = %path.display(), %error, "replacing a damaged ACME account");
            }
            Err(_none) => {}
        }
        let new =
            NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let (account, credentials) = account.create(&new, self.directory.clone(), None).await?;
        self.keep("json", &serde_json::to_vec(&credentials)?)?;
        Ok(account)
    }

    fn keep(&self, extension: &str, content: &[u8]) -> io::Result<()> {
        disk::replace(&self.file.with_extension(extension), content)
    }
}

/// The time until the next check, after so many failures in a row.
fn pause(failures: u32) -> Duration {
    EVERY.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(BACKOFF_MAX)
}

/// What the authority wants to be shown.
fn proof(name: &str, digest: &[u8]) -> Result<CertifiedKey, Failure> {
    let (key, mut params) = (KeyPair::generate()?, CertificateParams::new([name.to_owned()])?);
    params.custom_extensions.push(CustomExtension::new_acme_identifier(digest));
    let signing = rustls::crypto::ring::sign::any_ecdsa_type(
        &PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
    )?;
    Ok(CertifiedKey::new(vec![params.self_signed(&key)?.into()], signing))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_back_off_to_one_a_day() {
        let minutes = [0, 1, 2, 3, 8, u32::MAX].map(|failures| pause(failures).as_secs() / 60);
        assert_eq!(minutes, [15, 15, 30, 60, 1_440, 1_440]);
    }
}
