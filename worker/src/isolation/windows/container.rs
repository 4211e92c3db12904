//! Gives a slot's container access to its folders, and to nothing else.
//!
//! Each folder has a read capability and a write capability, both derived from its path. The
//! folder's access list names the capability, and a slot receives the capabilities of its folders.

use std::fs::File;
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use manyhands_os::disk;
use manyhands_os::windows::acl::{self, Access, Sid};
use manyhands_os::windows::container::{self, Container};

use crate::isolation::AllowedPaths;

const PREFIX: &str = "manyhands.";

/// The maximum number of concurrent workers per user.
const WORKERS_MAX: u16 = 256;

/// Processes in one container can control each other, so each slot of each worker gets its own.
pub(super) fn name(allowed: &AllowedPaths, compiled_folder: &Path) -> io::Result<String> {
    let number = allowed.writable.last().and_then(|path| path.file_name()?.to_str()?.parse().ok());
    let role = match number {
        _ if allowed.writable.iter().any(|folder| folder == compiled_folder) => {
            "compiler".to_owned()
        }
        Some::<u16>(number) => format!("slot{number}"),
        None => "slot".to_owned(),
    };
    Ok(format!("{PREFIX}{}.{role}", worker_number()?))
}

/// The lowest number that no other running worker of this user has. Reusing numbers bounds the
/// profiles that temporary and killed workers leave behind.
fn worker_number() -> io::Result<u16> {
    const DELETE_ON_CLOSE: u32 = 0x0400_0000;
    static LOCK: LazyLock<Option<(u16, File)>> = LazyLock::new(|| {
        let local = PathBuf::from(std::env::var_os("LOCALAPPDATA")?);
        let mut options = File::options();
        options.create(true).write(true).share_mode(0).custom_flags(DELETE_ON_CLOSE);
        let lock = |number| options.open(local.join(format!("{PREFIX}{number}.lock")));
        (0..WORKERS_MAX).find_map(|number| Some((number, lock(number).ok()?)))
    });
    let number = LOCK.as_ref().map(|(number, _)| *number);
    number.ok_or_else(|| io::Error::other("cannot create a lock file in %LOCALAPPDATA%"))
}

pub(super) fn open(name: &str, program: &Path, allowed: &AllowedPaths) -> io::Result<Container> {
    let readable = allowed.readable.iter().map(|folder| grant(folder, Access::Read));
    let writable = allowed.writable.iter().map(|folder| grant(folder, Access::Write));
    let mut capabilities = readable.chain(writable).collect::<io::Result<Vec<Sid>>>()?;
    // This fails in Program Files, which every container may read anyway.
    capabilities.extend(grant(program, Access::Read).ok());
    Container::open(name, capabilities)
}

fn grant(path: &Path, access: Access) -> io::Result<Sid> {
    // Resolve links, because a link has a separate access list.
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let sid = Sid::parse(&capability(&path, access))?;
    acl::grant(&path, &sid, access).map(|()| sid)
}

/// Builds a capability SID from a 256-bit hash, as Windows does for its named capabilities.
fn capability(path: &Path, access: Access) -> String {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands folder capability v1");
    hasher.update(&[u8::from(access == Access::Write)]);
    let hash = hasher.update(path.to_string_lossy().to_lowercase().as_bytes()).finalize();
    let (parts, _) = hash.as_bytes().as_chunks();
    let parts = parts.iter().map(|part| format!("-{}", u32::from_le_bytes(*part)));
    format!("S-1-15-3-1024{}", parts.collect::<String>())
}

/// Deletes the profiles of this user's slot containers. A worker creates them again as needed.
///
/// # Errors
/// If a profile cannot be deleted.
pub fn remove_containers() -> io::Result<()> {
    let Some(local) = std::env::var_os("LOCALAPPDATA") else { return Ok(()) };
    let profiles = disk::entries(&Path::new(&local).join("Packages"))?;
    let names = profiles.iter().filter_map(|folder| folder.file_name()?.to_str());
    let is_slot_profile = |name: &&str| {
        let role = name.strip_prefix(PREFIX).map(|suffix| suffix.trim_matches(char::is_numeric));
        matches!(role, Some(".slot" | ".compiler"))
    };
    names.filter(is_slot_profile).try_for_each(container::delete)
}
