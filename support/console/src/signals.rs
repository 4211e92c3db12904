//! Receives and sends shutdown signals.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::time::Duration;

use tokio::process::Child;
use tokio::time::timeout;

pub use self::system::Signals;
#[cfg(unix)]
use self::unix as system;
#[cfg(windows)]
use self::windows as system;

/// Asks a child process to stop and waits for it to exit. Kills it after `grace`.
pub async fn terminate(child: &mut Child, grace: Duration) -> io::Result<()> {
    let Some(id) = child.id() else { return Ok(()) };
    let request = async {
        system::request_stop(id).await;
        std::future::pending().await
    };
    let exit = async {
        tokio::select! {
            status = child.wait() => status.map(drop),
            never = request => never,
        }
    };
    match timeout(grace, exit).await {
        Ok(exit) => exit,
        Err(_elapsed) => child.kill().await,
    }
}
