//! The paths that the host adds to an image, and the contents of a unit's scratch folder.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::os::unix::fs::symlink;
use std::path::Path;

use manyhands_image::format::HOST_FOLDERS;

/// The one writable mount. The unit may use only the [`UNIT_FOLDERS`] in it.
pub(super) const SCRATCH: &str = "/scratch";
/// The init's program and libraries, which the unit may not read.
pub(super) const INIT: &str = "/.manyhands";
/// The description of the unit's processors.
pub(super) const CPUS: &str = "/sys/devices/system/cpu";

/// The working folder.
pub(super) const WORK: &str = "work";
pub(super) const UNIT_FOLDERS: [&str; 4] = [WORK, "home", "shm", "tmp"];
pub(super) const STDIN: &str = "stdin";
pub(super) const STDOUT: &str = "stdout";
/// The init moves the outputs here, and names them by their position in its report.
pub(super) const OUTPUTS: &str = "outputs";

pub(super) const DEVICES: [&str; 5] =
    ["/dev/full", "/dev/null", "/dev/random", "/dev/urandom", "/dev/zero"];

/// The unit's user and group id.
pub(super) const ID: &str = "1000";
pub(super) const HOST_NAME: &str = "unit";

const LINKS: [(&str, &str); 9] = [
    ("dev/fd", "/proc/self/fd"),
    ("dev/shm", "/scratch/shm"),
    ("dev/stderr", "/proc/self/fd/2"),
    ("dev/stdin", "/proc/self/fd/0"),
    ("dev/stdout", "/proc/self/fd/1"),
    ("in", "/scratch/work"),
    ("out", "/scratch/work"),
    ("tmp", "/scratch/tmp"),
    ("var/tmp", "/scratch/tmp"),
];

const FILES: [(&str, &str); 5] = [
    ("etc/group", "unit:x:1000:\nnogroup:x:65534:\n"),
    ("etc/hostname", "unit\n"),
    ("etc/hosts", "127.0.0.1 localhost unit\n::1 localhost unit\n"),
    ("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"),
    ("etc/passwd", "unit:x:1000:1000::/scratch/home:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n"),
];

/// Unpacks the file `image` into the new folder `root`, and syncs it to disk.
///
/// # Errors
/// [`io::ErrorKind::InvalidData`] if the image is malformed.
pub fn unpack_image(image: &Path, root: &Path) -> io::Result<()> {
    manyhands_image::unpack(BufReader::new(File::open(image)?), root)?;
    add_host_paths(root)?;
    // After a power failure, a truncated library could give wrong results.
    Ok(rustix::fs::syncfs(File::open(root)?)?)
}

/// Adds mount points and system files. An image has none of these paths, so none can be a link.
pub(super) fn add_host_paths(root: &Path) -> io::Result<()> {
    for folder in [SCRATCH, INIT, CPUS, "dev", "proc"].into_iter().chain(HOST_FOLDERS) {
        fs::create_dir_all(root.join(folder.trim_start_matches('/')))?;
    }
    let devices = DEVICES.map(|device| (&device[1..], ""));
    FILES
        .into_iter()
        .chain(devices)
        .try_for_each(|(path, text)| fs::write(root.join(path), text))?;
    LINKS.into_iter().try_for_each(|(path, target)| symlink(target, root.join(path)))
}
