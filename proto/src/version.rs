//! Which version each side has: a coordinator says its own with every answer, and a caller names both when it is not understood.

use http::{HeaderMap, HeaderValue};
use tonic::Status;

/// The version of this program.
const OWN: &str = env!("CARGO_PKG_VERSION");

/// The one release that did not say its version.
const FIRST: &str = "0.1.0";

const HEADER: &str = "manyhands-version";

/// Longer texts are no versions.
const BYTES_MAX: usize = 40;

/// Adds this program's version to an answer.
pub fn say(headers: &mut HeaderMap) {
    headers.insert(HEADER, HeaderValue::from_static(OWN));
}

/// What to tell somebody whose call the coordinator does not know.
#[must_use]
pub fn unknown_call(status: &Status) -> String {
    let said = status.metadata().get(HEADER).map_or(Some(FIRST), |value| value.to_str().ok());
    let theirs = said.filter(|text| text.len() <= BYTES_MAX).unwrap_or("unknown");
    format!(
        "the coordinator does not know this command: its version is {theirs}, and this program's is {OWN}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_versions_are_named() {
        let mut status = Status::unimplemented("");
        assert!(unknown_call(&status).contains("its version is 0.1.0, and"));
        for (said, shown) in [("7.1.0", "7.1.0"), (&"7".repeat(41), "unknown")] {
            status.metadata_mut().insert(HEADER, said.parse().unwrap());
            let both = format!("its version is {shown}, and this program's is {OWN}");
            assert!(unknown_call(&status).ends_with(&both));
        }
    }
}
