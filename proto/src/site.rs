//! Requests and validates a login link for the coordinator's web site.

use tonic::Status;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::Channel;

use crate::v1;
use crate::v1::site_client::SiteClient;

/// Maximum size of the reply.
const REPLY_BYTES_MAX: usize = 1_024;

/// Requests a link that signs a browser in with this channel's key. The link is safe to open.
///
/// # Errors
/// If the coordinator has no site, does not know the key, or returns an invalid link.
pub async fn login<I: Interceptor>(
    channel: InterceptedService<Channel, I>,
) -> Result<String, Status> {
    let mut site = SiteClient::new(channel).max_decoding_message_size(REPLY_BYTES_MAX);
    let link = site.login(v1::LoginRequest {}).await?.into_inner().link;
    let invalid = || Status::internal("the coordinator returned an invalid login link");
    is_link(&link).then_some(link).ok_or_else(invalid)
}

/// Whether `text` is an HTTP or HTTPS URL without shell metacharacters or terminal escapes.
#[must_use]
pub fn is_link(text: &str) -> bool {
    let is_safe = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:/[]".contains(&byte);
    let Some(("http" | "https", rest)) = text.split_once("://") else { return false };
    !rest.is_empty() && rest.bytes().all(is_safe)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_safe_http_urls_are_accepted() {
        assert!(is_link("https://grid.example.org/login/ab.12") && is_link("http://[::1]:80"));
        for text in
            ["file:///etc/passwd", "http://", "http://a/ b", "http://a&calc", "http://a\u{1b}[2J"]
        {
            assert!(!is_link(text), "{text}");
        }
    }
}
