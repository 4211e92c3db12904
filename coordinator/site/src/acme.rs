//! Obtains and renews the site's certificate from an ACME authority such as Let's Encrypt (RFC
//! 8555).
//!
//! The TLS-ALPN challenge (RFC 8737) runs on the site's own port, so no second port is needed.

mod client;

use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;
use std::{fs, io};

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

use self::client::AcmeClient;
use crate::clock;
use crate::config::SiteConfig;
use crate::validity::Validity;

/// The time between checks, and the backoff after the first failure.
const CHECK_EVERY: Duration = Duration::from_secs(15 * 60);

/// The backoff doubles up to this limit. Let's Encrypt tolerates one failed validation a day, and
/// pauses issuance for a name that fails more often.
const BACKOFF_MAX: Duration = Duration::from_secs(24 * 3_600);

type AnyError = Box<dyn Error + Send + Sync>;

#[derive(Debug)]
pub(crate) struct Acme {
    directory: String,
    root: Option<PathBuf>,
    name: String,
    /// Holds both the key and the chain, so that they are replaced atomically. The account is in a
    /// `.json` file with the same stem.
    file: PathBuf,
    certificate: Certificate,
}

impl Acme {
    pub(crate) fn new(config: &SiteConfig, mut file: PathBuf) -> Result<Self, CertificateError> {
        let directory = config.acme.clone().unwrap_or_default();
        let address = config.address.as_ref().and_then(|url| url.parse::<http::Uri>().ok());
        let name = address.as_ref().and_then(http::Uri::host).unwrap_or_default().to_owned();
        // A different name or authority, such as production after staging, gets new files.
        file.push(format!("{}.pem", Digest::of(format!("{name} {directory}").as_bytes())));
        let certificate = Certificate::new(&file, &file)?;
        Ok(Self { directory, root: config.acme_root.clone(), name, file, certificate })
    }

    pub(crate) fn certificate(&self) -> Certificate {
        self.certificate.clone()
    }

    /// Renews the certificate whenever it is due. Runs until dropped.
    pub(crate) async fn run(self) {
        let mut failures = 0;
        loop {
            let due = Validity::read(&self.certificate).map(Validity::renew_at_s);
            if due.is_some_and(|due| due > (clock::now().0 / 1_000).cast_signed()) {
                failures = 0;
            } else if let Err(error) = Box::pin(self.order()).await {
                failures += 1;
                let retry_in_s = backoff(failures).as_secs();
                tracing::warn!(%error, name = self.name, retry_in_s, "certificate request failed");
            } else {
                failures = 0;
                tracing::info!(name = self.name, "renewed the site's certificate");
            }
            self.certificate.prove(None);
            tokio::time::sleep(backoff(failures)).await;
        }
    }

    async fn order(&self) -> Result<(), AnyError> {
        let names = [Identifier::Dns(self.name.clone())];
        let mut order = self.account().await?.new_order(&NewOrder::new(&names)).await?;
        let mut authorizations = order.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.status == AuthorizationStatus::Pending {
                let mut challenge = authorization
                    .challenge(ChallengeType::TlsAlpn01)
                    .ok_or("the certificate authority does not offer the tls-alpn-01 challenge")?;
                let digest = challenge.key_authorization().digest().as_ref().to_vec();
                self.certificate.prove(Some(challenge_certificate(&self.name, &digest)?));
                challenge.set_ready().await?;
            }
        }
        let retry = RetryPolicy::new().timeout(Duration::from_secs(120));
        if order.poll_ready(&retry).await? != OrderStatus::Ready {
            return Err("the certificate authority cannot reach this domain on port 443".into());
        }
        let key = order.finalize().await?;
        let chain = order.poll_certificate(&retry).await?;
        self.save("pem", (key + &chain).as_bytes())?;
        self.certificate.read()?;
        Ok(())
    }

    async fn account(&self) -> Result<Account, AnyError> {
        let account = Account::builder_with_http(Box::new(AcmeClient::new(self.root.as_deref())?));
        let path = self.file.with_extension("json");
        match fs::read(&path).map(|json| serde_json::from_slice(&json)) {
            Ok(Ok(credentials)) => return Ok(account.from_credentials(credentials).await?),
            Ok(Err(error)) => {
                tracing::warn!(file = %path.display(), %error, "replacing a damaged ACME account");
            }
            Err(_missing) => {}
        }
        let new =
            NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let (account, credentials) = account.create(&new, self.directory.clone(), None).await?;
        self.save("json", &serde_json::to_vec(&credentials)?)?;
        Ok(account)
    }

    fn save(&self, extension: &str, content: &[u8]) -> io::Result<()> {
        disk::replace(&self.file.with_extension(extension), content)
    }
}

/// The time until the next check, after this many consecutive failures.
fn backoff(failures: u32) -> Duration {
    CHECK_EVERY.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(BACKOFF_MAX)
}

/// Builds the self-signed certificate that answers the challenge.
fn challenge_certificate(name: &str, digest: &[u8]) -> Result<CertifiedKey, AnyError> {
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
        let minutes = [0, 1, 2, 3, 8, u32::MAX].map(|failures| backoff(failures).as_secs() / 60);
        assert_eq!(minutes, [15, 15, 30, 60, 1_440, 1_440]);
    }
}
