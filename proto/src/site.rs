//! Calls the `Site` service, and validates its replies.

use bytes::Bytes;
use tonic::Status;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::Channel;

use crate::v1::site_client::SiteClient;
use crate::{showcase, v1};

/// The maximum sizes of a login reply, and of a description of the project.
const REPLY_BYTES_MAX: usize = 1_024;
const ABOUT_BYTES_MAX: usize = 128 << 10;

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

/// Asks for the project's name, and for the public descriptions of these jobs or of some open ones.
///
/// # Errors
/// If the call fails, as it does with a coordinator of an earlier release.
pub async fn about<I: Interceptor>(
    channel: InterceptedService<Channel, I>,
    jobs: Vec<u64>,
) -> Result<v1::AboutReply, Status> {
    let mut site = SiteClient::new(channel).max_decoding_message_size(ABOUT_BYTES_MAX);
    Ok(showcase::sanitise(site.about(v1::AboutRequest { jobs }).await?.get_ref()))
}

/// Downloads a job's public picture. Returns it with its media type.
///
/// # Errors
/// If the job has none, or the coordinator returns another kind of file.
pub async fn picture<I: Interceptor>(
    channel: InterceptedService<Channel, I>,
    job: u64,
) -> Result<(&'static str, Bytes), Status> {
    let bytes_max = showcase::PICTURE_BYTES_MAX + REPLY_BYTES_MAX;
    let mut site = SiteClient::new(channel).max_decoding_message_size(bytes_max);
    let picture = site.picture(v1::PictureRequest { job }).await?.into_inner().picture;
    let media_type = showcase::picture_type(&picture);
    Ok((media_type.map_err(|error| Status::internal(error.to_string()))?, picture))
}

/// Sets what is public about one of the caller's jobs.
///
/// # Errors
/// If the description is invalid, or the job is another scientist's.
pub async fn describe<I: Interceptor>(
    channel: InterceptedService<Channel, I>,
    request: v1::DescribeRequest,
) -> Result<(), Status> {
    SiteClient::new(channel).describe(request).await.map(drop)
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
