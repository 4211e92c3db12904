//! The version header. A coordinator sends its version with every response, so that a client can
//! report both versions when a call is unimplemented.

use http::{HeaderMap, HeaderValue};
use tonic::Status;

#[doc(hidden)]
pub use self::add_header as say;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The only release that does not send the header.
const FIRST_VERSION: &str = "0.1.0";

const HEADER: &str = "manyhands-version";

/// A longer header value is reported as unknown.
const VERSION_BYTES_MAX: usize = 40;

/// Adds this program's version to a response's headers.
pub fn add_header(headers: &mut HeaderMap) {
    headers.insert(HEADER, HeaderValue::from_static(VERSION));
}

/// Returns the error message for an `Unimplemented` status.
#[must_use]
pub fn unknown_call(status: &Status) -> String {
    let header = status.metadata().get(HEADER).map_or(Some(FIRST_VERSION), |v| v.to_str().ok());
    let remote = header.filter(|text| text.len() <= VERSION_BYTES_MAX).unwrap_or("unknown");
    format!(
        "the coordinator (version {remote}) does not support this command \
         (this program is version {VERSION})"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_names_both_versions() {
        let mut status = Status::unimplemented("");
        assert!(unknown_call(&status).contains("coordinator (version 0.1.0)"));
        for (header, expected) in [("7.1.0", "7.1.0"), (&"7".repeat(41), "unknown")] {
            status.metadata_mut().insert(HEADER, header.parse().unwrap());
            let message = unknown_call(&status);
            assert!(message.contains(&format!("coordinator (version {expected})")));
            assert!(message.ends_with(&format!("this program is version {VERSION})")));
        }
    }
}
