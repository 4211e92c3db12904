//! Checks that without features, this crate has no dependency that does I/O.

use std::process::Command;

/// Prefixes of the names of crates that need an operating system.
const FORBIDDEN: [&str; 9] = [
    "getrandom",
    "hyper",
    "manyhands-net",
    "manyhands-os",
    "mdns",
    "rustls",
    "tempfile",
    "tokio",
    "tonic",
];

#[test]
fn wire_format_depends_on_no_runtime_network_or_files() {
    let arguments = "tree -p manyhands-proto --no-default-features --edges normal --prefix none";
    let output = Command::new(env!("CARGO")).args(arguments.split(' ')).output().unwrap();
    let tree = String::from_utf8(output.stdout).unwrap();
    assert!(tree.contains("manyhands-core"), "{}", String::from_utf8_lossy(&output.stderr));
    let is_forbidden = |line: &&str| FORBIDDEN.iter().any(|name| line.starts_with(name));
    assert_eq!(tree.lines().find(is_forbidden), None);
}
