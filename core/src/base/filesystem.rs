//! Recognises network file systems.

/// The magic numbers of network file systems on Linux (statfs(2), `linux/magic.h`).
const NETWORK_FILE_SYSTEMS: [(u32, &str); 14] = [
    (0x6969, "NFS"),
    (0x517b, "SMB"),
    (0xff53_4d42, "SMB"),
    (0xfe53_4d42, "SMB"),
    (0x5346_414f, "AFS"),
    (0x6b41_4653, "AFS"),
    (0x7375_7245, "Coda"),
    (0x00c3_6400, "Ceph"),
    (0x0102_1997, "9P"),
    (0x0bd0_0bd0, "Lustre"),
    (0x4750_4653, "GPFS"),
    (0x1983_0326, "BeeGFS"),
    (0x0116_1970, "GFS2"),
    (0x7461_636f, "OCFS2"),
];

/// The name of the network file system with this magic number, if any. A database with a
/// write-ahead log is unsafe on all of them (<https://sqlite.org/wal.html>).
#[must_use]
pub fn network_file_system(number: u32) -> Option<&'static str> {
    NETWORK_FILE_SYSTEMS.iter().find(|(magic, _)| *magic == number).map(|(_, name)| *name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_network_file_systems_are_recognised() {
        let (ext4, btrfs, tmpfs) = (0xef53, 0x9123_683e, 0x0102_1994);
        assert_eq!([ext4, btrfs, tmpfs].map(network_file_system), [None; 3]);
        assert_eq!(network_file_system(0x6969), Some("NFS"));
    }
}
