//! The PostgreSQL and S3 servers that `deploy/cluster/check.sh` provides.

use std::env;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// Reads an environment variable that the script sets.
pub fn variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("{name} is not set: run deploy/cluster/check.sh"))
}

fn unique_name() -> String {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    format!("test_{}_{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed))
}

/// The URL of a new, empty database, with verified TLS.
pub fn new_database() -> String {
    let (server, name) = (variable("MANYHANDS_TEST_POSTGRES"), unique_name());
    psql(&format!("{server}/postgres"), &format!("create database {name}"));
    let certificate = variable("MANYHANDS_TEST_POSTGRES_CERTIFICATE");
    format!("{server}/{name}?sslmode=verify-full&sslrootcert={certificate}")
}

/// The URL of an unused prefix in the test bucket.
pub fn new_bucket() -> String {
    format!("{}/{}", variable("MANYHANDS_TEST_BUCKET"), unique_name())
}

/// Runs SQL with `psql`, and returns its output.
pub fn psql(url: &str, sql: &str) -> String {
    let output = Command::new("psql").args([url, "-XqAt", "-c", sql]).output().expect("psql runs");
    assert!(output.status.success(), "{sql}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Crashes PostgreSQL, and waits until it has recovered.
pub fn crash_database() {
    let mut restart = Command::new(variable("MANYHANDS_TEST_PG_CTL"));
    let output = restart.args(["restart", "-m", "immediate"]).output().expect("pg_ctl runs");
    assert!(output.status.success(), "{output:?}");
}

/// Sends a signed S3 request for an object below `prefix` with curl, and returns the response body.
pub fn s3(method: &str, prefix: &str, name: &str, body: &[u8]) -> Vec<u8> {
    let user = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map(variable).join(":");
    let url = format!("{}/{}/{name}", variable("AWS_ENDPOINT_URL"), prefix.replace("s3://", ""));
    let mut curl = Command::new("curl");
    curl.args(["-fsS", "--noproxy", "*", "-X", method, "--data-binary", "@-", "--user", &user]);
    curl.args([
        "--aws-sigv4",
        "aws:amz:us-east-1:s3",
        "-H",
        "content-type: application/octet-stream",
    ]);
    curl.args(["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", &url]);
    let mut curl = curl.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("curl runs");
    curl.stdin.take().expect("an input").write_all(body).expect("curl reads it");
    let output = curl.wait_with_output().expect("curl ends");
    assert!(output.status.success(), "{method} {url}");
    output.stdout
}
