//! The validity period of the site's TLS certificate.

use std::time::Duration;

use manyhands_net::http_server::Certificate;
use x509_parser::parse_x509_certificate;

use crate::grid::Grid;

/// How often the expiry metric is updated.
const REPORT_EVERY: Duration = Duration::from_secs(60);

/// Both times are Unix seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Validity {
    from_s: i64,
    until_s: i64,
}

impl Validity {
    /// Reloads the certificate's files. Returns `None` if they are unreadable.
    pub(crate) fn read(certificate: &Certificate) -> Option<Self> {
        Self::parse(certificate.read().ok()?.cert.first()?)
    }

    fn parse(der: &[u8]) -> Option<Self> {
        let (_, certificate) = parse_x509_certificate(der).ok()?;
        let dates = certificate.validity();
        Some(Self { from_s: dates.not_before.timestamp(), until_s: dates.not_after.timestamp() })
    }

    /// Renewal is due after two thirds of the validity period.
    pub(crate) fn renew_at_s(self) -> i64 {
        (self.from_s + 2 * self.until_s) / 3
    }
}

/// Keeps the expiry metric current. Runs until dropped.
pub(crate) async fn report_expiry(certificate: Certificate, grid: &dyn Grid) {
    loop {
        grid.set_certificate_expiry(Validity::read(&certificate).map(|dates| dates.until_s));
        tokio::time::sleep(REPORT_EVERY).await;
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn renewal_is_due_after_two_thirds_of_validity() {
        let mut params = CertificateParams::default();
        (params.not_before, params.not_after) =
            (date_time_ymd(2030, 1, 1), date_time_ymd(2030, 1, 31));
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let validity = Validity::parse(certificate.der()).unwrap();
        assert_eq!(validity.renew_at_s(), date_time_ymd(2030, 1, 21).unix_timestamp());
        assert_eq!(validity.until_s, params.not_after.unix_timestamp());
    }
}
