//! Tests of the blob store in a real folder.

use std::fs::{File, FileTimes};
use std::time::Duration;
use std::{fs, thread};

use manyhands_core::base::digest::Digest;

use super::error::BlobError;
use super::stats::BlobStats;
use super::store::Blobs;
use crate::clock;

const HOUR: Duration = Duration::from_secs(3_600);

fn store() -> (tempfile::TempDir, Blobs) {
    let dir = tempfile::tempdir().unwrap();
    let blobs = Blobs::open(dir.path(), 1 << 20, HOUR).unwrap();
    (dir, blobs)
}

/// Makes a blob look as if it was last used `ago`.
fn age(blobs: &Blobs, digest: &Digest, ago: Duration) {
    let file = File::open(blobs.path(digest)).unwrap();
    file.set_times(FileTimes::new().set_modified(clock::file_time() - ago)).unwrap();
}

fn leftovers(blobs: &Blobs) -> usize {
    fs::read_dir(blobs.incoming_dir()).unwrap().count()
}

#[test]
fn blob_is_readable_whole_and_in_ranges() {
    let (_dir, blobs) = store();
    let digest = blobs.put(b"many hands").unwrap();
    assert_eq!(blobs.get(&digest, 100).unwrap(), b"many hands");
    let mut range = blobs.read(&digest, 5, 4).unwrap();
    assert_eq!(range.next_piece(3).unwrap().unwrap(), b"han");
    assert_eq!(range.next_piece(3).unwrap().unwrap(), b"d");
    assert_eq!(range.next_piece(3).unwrap(), None);
    assert_eq!(blobs.stats().unwrap(), BlobStats { blobs: 1, bytes: 10 });
}

#[test]
fn empty_blob_can_be_stored() {
    let (_dir, blobs) = store();
    let digest = blobs.put(b"").unwrap();
    assert_eq!(blobs.get(&digest, 0).unwrap(), b"");
}

#[test]
fn ranges_outside_the_blob_are_refused() {
    let (_dir, blobs) = store();
    let digest = blobs.put(b"1234").unwrap();
    for (offset, length) in [(5, 0), (0, 5), (4, 1), (u64::MAX, u64::MAX)] {
        let error = blobs.read(&digest, offset, length).unwrap_err();
        assert!(matches!(error, BlobError::Range { size: 4, .. }), "{offset} {length}");
    }
    assert!(matches!(blobs.read(&Digest::of(b"x"), 0, 0), Err(BlobError::NotHeld(_))));
}

#[test]
fn digest_mismatch_stores_nothing() {
    let (_dir, blobs) = store();
    let digest = Digest::of(b"right");
    let mut incoming = blobs.begin(digest, 5).unwrap();
    incoming.write(b"wrong").unwrap();
    assert!(matches!(incoming.finish(), Err(BlobError::Mismatch { .. })));
    assert!(!blobs.keep(&digest).unwrap());
    assert!(!blobs.keep(&Digest::of(b"wrong")).unwrap());
    assert_eq!(leftovers(&blobs), 0);
}

#[test]
fn wrong_size_is_rejected() {
    let (_dir, blobs) = store();
    let mut longer = blobs.begin(Digest::of(b"12345"), 4).unwrap();
    assert!(matches!(longer.write(b"12345"), Err(BlobError::Size { declared: 4, received: 5 })));
    drop(longer);
    let mut shorter = blobs.begin(Digest::of(b"12345"), 6).unwrap();
    shorter.write(b"12345").unwrap();
    assert!(matches!(shorter.finish(), Err(BlobError::Size { declared: 6, received: 5 })));
    let huge = blobs.begin(Digest::of(b""), (1 << 20) + 1);
    assert!(matches!(huge, Err(BlobError::TooLarge { .. })));
    assert_eq!(leftovers(&blobs), 0);
}

#[test]
fn concurrent_uploads_of_one_blob_succeed() {
    let (_dir, blobs) = store();
    let bytes = vec![7; 300_000];
    thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| blobs.put(&bytes).unwrap());
        }
    });
    assert_eq!(blobs.stats().unwrap(), BlobStats { blobs: 1, bytes: 300_000 });
    assert_eq!(leftovers(&blobs), 0);
}

#[test]
fn open_removes_unfinished_uploads() {
    let (dir, blobs) = store();
    let digest = blobs.put(b"whole").unwrap();
    fs::write(blobs.incoming_dir().join("half"), b"ha").unwrap();
    let reopened = Blobs::open(dir.path(), 1 << 20, HOUR).unwrap();
    assert_eq!(leftovers(&reopened), 0);
    assert!(reopened.keep(&digest).unwrap());
}

#[test]
fn sweep_removes_only_old_unreferenced_blobs() {
    let (_dir, blobs) = store();
    let [referenced, young, queried, old] =
        [b"referred", b"young---", b"asked---", b"old-----"].map(|bytes| blobs.put(bytes).unwrap());
    for digest in [&referenced, &queried, &old] {
        age(&blobs, digest, 2 * HOUR);
    }
    assert_eq!(blobs.missing(&[queried, Digest::of(b"never")]).unwrap(), [Digest::of(b"never")]);
    let swept = blobs.sweep(|digest| *digest == referenced).unwrap();
    assert_eq!(swept.removed, BlobStats { blobs: 1, bytes: 8 });
    assert_eq!(blobs.missing(&[referenced, young, queried, old]).unwrap(), [old]);
}

#[test]
fn sweep_removes_the_outboard_with_its_blob() {
    let (dir, blobs) = store();
    let digest = blobs.put(&[7; 100_000]).unwrap();
    assert_eq!(blobs.open_pieces(&digest).unwrap().digest(), digest);
    let files = || fs::read_dir(dir.path().join(&digest.to_string()[..2])).unwrap().count();
    assert_eq!((files(), blobs.stats().unwrap().blobs), (2, 1));
    age(&blobs, &digest, 2 * HOUR);
    assert_eq!(blobs.sweep(|_| false).unwrap().removed, BlobStats { blobs: 1, bytes: 100_000 });
    assert_eq!(files(), 0);
    assert!(matches!(blobs.open_pieces(&digest), Err(BlobError::NotHeld(_))));
}

#[test]
fn repeated_put_restarts_the_grace_period() {
    let (_dir, blobs) = store();
    let digest = blobs.put(b"again").unwrap();
    age(&blobs, &digest, 2 * HOUR);
    blobs.put(b"again").unwrap();
    assert_eq!(blobs.sweep(|_| false).unwrap().removed, BlobStats::default());
}

/// Uses a real "no space" error from `/dev/full`.
#[cfg(target_os = "linux")]
#[test]
fn full_disk_maps_to_the_full_error() {
    use std::io::Write;

    let mut device = fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    let error = BlobError::from(device.write_all(b"a blob").unwrap_err());
    assert!(matches!(error, BlobError::Full), "{error}");
}
