//! Secrets in a shared database, encrypted with ChaCha20-Poly1305.
//!
//! The key is derived from the coordinators' private key, which the database never sees. Each
//! secret is bound to its manifest, so rows cannot be swapped.

use std::sync::Mutex;
use std::{fmt, io};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::identity::Identity;
use manyhands_store::sql::{Connection, Queries as _, params};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::clock;
use crate::sync::lock;

/// The table `secret`. All calls block.
pub(crate) struct SealedSecrets {
    db: Mutex<Connection>,
    key: LessSafeKey,
}

impl SealedSecrets {
    pub(crate) fn new(db: Connection, identity: &Identity) -> Self {
        let key =
            blake3::derive_key("manyhands 2026 database secrets", &identity.job_secret(None).0);
        let key = UnboundKey::new(&CHACHA20_POLY1305, &key).expect("the key has 32 bytes");
        Self { db: Mutex::new(db), key: LessSafeKey::new(key) }
    }

    /// The secret of a manifest, unless it is missing or damaged.
    pub(super) fn get(&self, manifest: &Digest) -> io::Result<Option<Vec<u8>>> {
        let sql = "select sealed from secret where manifest = ?1";
        let rows = lock(&self.db).one(sql, [manifest.0], |(sealed,): (Vec<u8>,)| Ok(sealed));
        Ok(rows.map_err(io::Error::other)?.and_then(|mut sealed| {
            let (nonce, rest) = sealed.split_first_chunk_mut::<NONCE_LEN>()?;
            let nonce = Nonce::assume_unique_for_key(*nonce);
            self.key
                .open_in_place(nonce, Aad::from(manifest.0), rest)
                .ok()
                .map(|plain| plain.to_vec())
        }))
    }

    pub(super) fn put(&self, manifest: &Digest, secret: &[u8]) -> io::Result<()> {
        let (mut nonce, mut sealed) = ([0; NONCE_LEN], secret.to_vec());
        getrandom::fill(&mut nonce).map_err(io::Error::other)?;
        let (unique, aad) = (Nonce::assume_unique_for_key(nonce), Aad::from(manifest.0));
        self.key.seal_in_place_append_tag(unique, aad, &mut sealed).map_err(io::Error::other)?;
        let sql = "insert into secret values (?1, ?2, ?3)
                   on conflict (manifest) do update set sealed = ?2, kept_at = ?3";
        let row = params![
            manifest.0,
            [&nonce[..], &sealed].concat(),
            clock::engine::now().0.cast_signed()
        ];
        lock(&self.db).execute(sql, row).map(drop).map_err(io::Error::other)
    }

    /// The manifests that have a secret.
    pub(super) fn manifests(&self) -> io::Result<Vec<Digest>> {
        let rows =
            lock(&self.db).list("select manifest from secret", (), |(digest,)| Ok(Digest(digest)));
        rows.map_err(io::Error::other)
    }

    /// Removes a secret unless it was stored since `cutoff`. Returns whether it was removed.
    pub(super) fn remove(&self, manifest: &Digest, cutoff: Timestamp) -> io::Result<bool> {
        let sql = "delete from secret where manifest = ?1 and kept_at < ?2";
        let removed = lock(&self.db).execute(sql, params![manifest.0, cutoff.0.cast_signed()]);
        Ok(removed.map_err(io::Error::other)? > 0)
    }
}

impl fmt::Debug for SealedSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SealedSecrets").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decryption_needs_the_same_key_and_manifest() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Box::new(rusqlite::Connection::open(dir.path().join("db")).unwrap());
        let db = open();
        db.execute_batch("create table secret (manifest primary key, sealed, kept_at)").unwrap();
        let [secrets, other] =
            [1, 2].map(|seed| SealedSecrets::new(open(), &Identity::from_seed(&[seed; 32])));
        let [first, second] = [b"1", b"2"].map(|bytes| Digest::of(bytes));
        secrets.put(&first, b"plain text").unwrap();
        assert_eq!(secrets.get(&first).unwrap().unwrap(), b"plain text");
        assert_eq!(other.get(&first).unwrap(), None);
        let sql = "select count(*) from secret where instr(sealed, cast('plain' as blob))";
        assert_eq!(db.number(sql, ()).unwrap(), Some(0));
        db.execute("update secret set manifest = ?1", [second.0]).unwrap();
        assert_eq!(secrets.get(&second).unwrap(), None);
    }
}
