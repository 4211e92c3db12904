//! Requests and validates a login link for the coordinator's web site.

use tonic::Status;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::Channel;

use crate::v1::site_client::SiteClient;
use crate::v1::{self};

/// Longest answer.
const BYTES_MAX: usize = 1_024;

/// A link that signs a browser in with the key of this channel. It is fit to be handed to a browser.
///
/// # Errors
/// When the coordinator has no site, does not know the key, or says something else than such a link.
pub async fn login<I: Interceptor>(
    channel: InterceptedService<Channel, I>,
) -> Result<String, Status> {
    let mut site = SiteClient::new(channel).max_decoding_message_size(BYTES_MAX);
    let link = site.login(v1::LoginRequest {}).await?.into_inner().link;
    let wrong = || Status::internal("the coordinator's link is not a web address");
    is_link(&link).then_some(link).ok_or_else(wrong)
}

/// Whether a text is a web address, with nothing that a shell or a terminal would act on.
#[must_use]
pub fn is_link(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:/[]".contains(&byte);
    matches!(text.split_once("://"), Some(("http" | "https", rest)) if !rest.is_empty() && rest.bytes().all(is_plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_web_address_is_a_link() {
        assert!(is_link("https://grid.example.org/login/ab.12") && is_link("http://[::1]:80"));
        for text in
            ["file:///etc/passwd", "http://", "http://a/ b", "http://a&calc", "http://a\u{1b}[2J"]
        {
            assert!(!is_link(text), "{text}");
        }
    }
}
