//! Libraries that change one thing about a native run, to show what depends on it.

use tempfile::TempDir;
use tokio::process::Command;

/// Changes the last bit of math functions.
pub(super) const LAST_BIT: &str = include_str!("preload/last_bit.c");
/// Lowers the precision of `long double`. It compiles only on x86.
pub(super) const SHORT_LONG_DOUBLE: &str = include_str!("preload/short_long_double.c");
/// Changes the date, and the speed of the clocks.
pub(super) const OTHER_CLOCK: &str = include_str!("preload/other_clock.c");

/// A compiled library, which is deleted when it is dropped.
pub(super) struct Library(TempDir);

impl Library {
    /// Returns `None` unless this is Linux with a native C compiler.
    pub(super) async fn build(source: &str) -> Option<Self> {
        let folder = tempfile::tempdir().ok().filter(|_| cfg!(target_os = "linux"))?;
        tokio::fs::write(folder.path().join("library.c"), source).await.ok()?;
        let mut command = Command::new("cc");
        command.args(["-shared", "-fPIC", "-O", "-fno-builtin", "-o", "library.so", "library.c"]);
        command.args(["-Wl,--no-as-needed", "-lm", "-ldl"]).current_dir(folder.path());
        command.kill_on_drop(true).output().await.ok()?.status.success().then_some(Self(folder))
    }

    /// The value for `LD_PRELOAD`.
    pub(super) fn path(&self) -> String {
        self.0.path().join("library.so").display().to_string()
    }
}
