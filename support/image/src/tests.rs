//! Tests of packing and unpacking, with well-formed and with hostile images.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use proptest::prelude::*;
use tar::EntryType::{self, Char, Directory, Fifo, GNULongName, Link, Regular, Symlink};
use tempfile::tempdir;

use crate::format::{MAGIC, MODIFIED};
use crate::{Image, ImageCache, remove_tree, unpack};

fn write(root: &Path, path: &str, content: &[u8], mode: u32) {
    let path = root.join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, content).unwrap();
    fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
}

fn long_name() -> String {
    format!("opt/{}/größe", "x".repeat(150))
}

/// A root folder with every kind of entry.
fn fill(root: &Path) {
    let program = [&b"\x7fELF"[..], &[0; 14], &[62, 0], &[7; 9_000]].concat();
    for name in ["usr/bin/bash", "usr/bin/copy"] {
        write(root, name, &program, 0o4750);
    }
    write(root, &long_name(), b"text", 0o600);
    write(root, "etc/ld.so.preload", b"/evil.so", 0o644);
    write(root, "tmp/left", b"", 0o644);
    symlink("usr/bin", root.join("bin")).unwrap();
    symlink(format!("/{}", long_name()), root.join("etc/link")).unwrap();
}

fn build(source: &Path) -> (Image, Vec<u8>) {
    let cache = tempdir().unwrap();
    let image = ImageCache::new(cache.path().to_owned()).build(Some(source)).unwrap();
    let bytes = fs::read(&image.path).unwrap();
    (image, bytes)
}

#[test]
fn folder_round_trips_without_reserved_paths_or_special_modes() {
    let (source, target) = (tempdir().unwrap(), tempdir().unwrap());
    fill(source.path());
    let (image, bytes) = build(source.path());
    assert!(image.has_bash);
    let root = target.path().join("root");
    unpack(&bytes[..], &root).unwrap();
    assert_eq!(fs::read(root.join(long_name())).unwrap(), b"text");
    assert_eq!(fs::read_link(root.join("etc/link")).unwrap(), Path::new("/").join(long_name()));
    let bash = root.join("bin/bash").metadata().unwrap();
    assert_eq!((bash.mode() & 0o7100, bash.nlink(), bash.mtime()), (0o100, 2, MODIFIED.into()));
    assert!(!root.join("etc/ld.so.preload").exists() && !root.join("tmp").exists());
}

#[test]
fn equal_contents_give_equal_images_whatever_their_source() {
    let (one, two, archives) = (tempdir().unwrap(), tempdir().unwrap(), tempdir().unwrap());
    fill(one.path());
    fill(two.path());
    let bash = File::options().write(true).open(two.path().join("usr/bin/bash")).unwrap();
    bash.set_modified(UNIX_EPOCH + Duration::from_secs(5)).unwrap();
    let (_, expected) = build(one.path());
    assert_eq!(build(two.path()).1, expected);
    for flags in ["-cf", "-czf"] {
        let archive = archives.path().join("exported");
        let mut tar = Command::new("tar");
        assert!(
            tar.arg(flags).arg(&archive).arg(".").current_dir(&two).status().unwrap().success()
        );
        assert_eq!(build(&archive).1, expected, "{flags}");
    }
}

#[test]
fn cache_notices_a_change_that_keeps_size_and_time() {
    let (source, folder) = (tempdir().unwrap(), tempdir().unwrap());
    fill(source.path());
    let cache = ImageCache::new(folder.path().to_owned());
    let first = cache.build(Some(source.path())).unwrap();
    assert_eq!(cache.build(Some(source.path())).unwrap(), first);
    let path = source.path().join(long_name());
    let modified = path.metadata().unwrap().modified().unwrap();
    fs::write(&path, "next").unwrap();
    File::options().write(true).open(&path).unwrap().set_modified(modified).unwrap();
    assert_ne!(cache.build(Some(source.path())).unwrap().digest, first.digest);
}

#[test]
fn python_bytecode_stays_valid_only_if_it_was() {
    let (source, target) = (tempdir().unwrap(), tempdir().unwrap());
    fill(source.path());
    let header = |time: u32| [*b"\xa7\r\r\n", [0; 4], time.to_le_bytes(), [1, 0, 0, 0]].concat();
    for (module, recorded) in [("fresh", 77), ("stale", 76)] {
        write(source.path(), &format!("lib/{module}.py"), b"\n", 0o644);
        let file = File::options().write(true).open(source.path().join(format!("lib/{module}.py")));
        file.unwrap().set_modified(UNIX_EPOCH + Duration::from_secs(77)).unwrap();
        let name = format!("lib/__pycache__/{module}.cpython-311.pyc");
        write(source.path(), &name, &header(recorded), 0o644);
    }
    unpack(&build(source.path()).1[..], &target.path().join("root")).unwrap();
    let folder = target.path().join("root/lib/__pycache__");
    assert_eq!(fs::read(folder.join("fresh.cpython-311.pyc")).unwrap(), header(MODIFIED));
    assert!(!folder.join("stale.cpython-311.pyc").exists());
}

#[test]
fn sources_that_make_no_image_are_explained() {
    let folder = tempdir().unwrap();
    write(folder.path(), "env/conda-meta/history", b"", 0o644);
    write(folder.path(), "scripts/run.sh", b"#!/bin/sh\n", 0o755);
    write(folder.path(), "image.sif", &[1; 2_000], 0o644);
    write(folder.path(), "editable.yml", b"dependencies:\n  - pip:\n    - -e .\n", 0o644);
    write(folder.path(), "empty.yml", b"", 0o644);
    write(folder.path(), "upper.YML", b"dependencies: [jq]", 0o644);
    write(folder.path(), "saved.tar", &tar(&[(Regular, "oci-layout", "", 2)]), 0o644);
    write(folder.path(), "cut.tar", &tar(&[(Regular, "a", "", 9_000)])[..4_096], 0o644);
    write(folder.path(), "nested.tar", &tar(&[(Regular, "root/bin/sh", "", 2)]), 0o644);
    let cache = ImageCache::new(folder.path().join("cache"));
    for (source, expected) in [
        ("env", "installed conda environment"),
        ("scripts", "no Linux program"),
        ("image.sif", "an image is a conda environment file"),
        ("editable.yml", if cfg!(target_os = "linux") { "installs a folder" } else { "Linux" }),
        ("empty.yml", "it is empty"),
        ("upper.YML", "end in `.yml`"),
        ("saved.tar", "docker export"),
        ("nested.tar", "tar -C root"),
        ("cut.tar", "truncated"),
        ("absent.yml", "absent.yml: "),
    ] {
        let error = cache.build(Some(&folder.path().join(source))).unwrap_err().to_string();
        assert!(error.contains(expected), "{source}: {error}");
    }
}

/// An entry's kind, path, link target and size.
type Entry<'a> = (EntryType, &'a str, &'a str, u64);

fn tar(entries: &[Entry<'_>]) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (kind, path, target, size) in entries {
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
        header.set_entry_type(*kind);
        header.set_size(*size);
        header.set_mode(0o644);
        header.set_cksum();
        builder.append(&header, io::Read::take(io::repeat(b'a'), *size)).unwrap();
    }
    builder.into_inner().unwrap()
}

/// Unpacks a tar archive that declares 1 MiB beside a file, and checks that the file is untouched.
fn unpack_beside_a_file(tar: impl FnOnce(&str) -> Vec<u8>) -> io::Result<()> {
    let folder = tempdir().unwrap();
    write(folder.path(), "outside/secret", b"secret", 0o600);
    let outside = folder.path().join("outside");
    let body = zstd::encode_all(&tar(outside.to_str().unwrap())[..], 1).unwrap();
    let image = [&MAGIC[..], &(1_u64 << 20).to_le_bytes(), &body].concat();
    let result = unpack(&image[..], &folder.path().join("root"));
    assert_eq!(outside.join("secret").metadata().unwrap().nlink(), 1);
    remove_tree(&folder.path().join("root")).unwrap();
    assert_eq!([folder.path(), &outside].map(|it| it.read_dir().unwrap().count()), [1, 1]);
    assert_eq!(fs::read(outside.join("secret")).unwrap(), b"secret");
    result
}

#[test]
fn hostile_entries_are_refused() {
    let cases: [&[Entry<'_>]; 13] = [
        &[(Regular, "../outside/new", "", 1)],
        &[(Regular, "OUTSIDE/new", "", 1)],
        &[(Directory, "..", "", 0), (Regular, "../new", "", 1)],
        &[(Symlink, "a", "OUTSIDE", 0), (Regular, "a/new", "", 1)],
        &[(Symlink, "a", "OUTSIDE", 0), (Directory, "a", "", 0)],
        &[(Symlink, "a", "OUTSIDE/secret", 0), (Regular, "a", "", 1)],
        &[(Link, "a", "../outside/secret", 0)],
        &[(Symlink, "a", "OUTSIDE/secret", 0), (Link, "b", "a", 0)],
        &[(Symlink, "etc", "OUTSIDE", 0)],
        &[(Symlink, "scratch", "OUTSIDE", 0)],
        &[(Regular, "etc/ld.so.preload", "", 1)],
        &[(Char, "null", "", 0)],
        &[(Fifo, "pipe", "", 0)],
    ];
    for entries in cases {
        let error = unpack_beside_a_file(|outside| with_outside(entries, outside)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidData, "{entries:?}: {error}");
    }
}

fn with_outside(entries: &[Entry<'_>], outside: &str) -> Vec<u8> {
    let fill = |text: &str| text.replace("OUTSIDE", outside);
    let texts: Vec<_> = entries.iter().map(|it| (fill(it.1), fill(it.2))).collect();
    let filled = entries.iter().zip(&texts).map(|(it, (path, to))| (it.0, &**path, &**to, it.3));
    tar(&filled.collect::<Vec<_>>())
}

#[test]
fn bombs_stop_at_the_declared_size() {
    let names: Vec<String> = (0..300).map(|number| number.to_string()).collect();
    let many: Vec<Entry<'_>> = names.iter().map(|name| (Regular, &**name, "", 0)).collect();
    for (entries, expected) in [
        (&[(Regular, "large", "", 2 << 20)][..], "larger than it declares"),
        (&many, "larger than it declares"),
        (&[(GNULongName, "name", "", 2 << 20)], "too long"),
    ] {
        let error = unpack_beside_a_file(|_| tar(entries)).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

#[test]
fn removal_handles_any_depth_and_permissions() {
    let folder = tempdir().unwrap();
    let (root, next) = (folder.path().join("root"), folder.path().join("next"));
    write(&root, "locked/file", b"", 0o000);
    fs::set_permissions(root.join("locked"), PermissionsExt::from_mode(0o000)).unwrap();
    for _ in 0..3_000 {
        fs::create_dir(&next).unwrap();
        fs::rename(&root, next.join("deep")).unwrap();
        fs::rename(&next, &root).unwrap();
    }
    remove_tree(&root).unwrap();
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn no_sequence_of_entries_reaches_outside(
        entries in prop::collection::vec((
            prop::sample::select(vec![Regular, Directory, Symlink, Link]),
            prop::sample::select(vec!["a", "b", "a/b", "a/secret", "a/..", "a/../b", "/a", "a//b"]),
            prop::sample::select(vec!["a", "a/secret", "..", "../outside", "OUTSIDE/secret"]),
            0_u64..2,
        ), 1..6),
    ) {
        if let Err(error) = unpack_beside_a_file(|outside| with_outside(&entries, outside)) {
            prop_assert_eq!(error.kind(), ErrorKind::InvalidData);
        }
    }
}
