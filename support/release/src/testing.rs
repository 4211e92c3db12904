//! Small releases for this crate's tests.

use std::fs;
use std::path::Path;

use minisign::{KeyAlgorithm, KeyPair};

use crate::key::Key;
use crate::list::Sha256;
use crate::names::{LIST, SIGNATURE};

pub(crate) fn write_release(folder: &Path, files: &[(&str, &[u8])]) {
    fs::create_dir_all(folder).unwrap();
    let mut list = String::new();
    for (name, content) in files {
        fs::write(folder.join(name), content).unwrap();
        list += &format!("{}  {name}\n", Sha256::of(*content).unwrap());
    }
    fs::write(folder.join(LIST), list).unwrap();
}

pub(crate) struct Signer(KeyPair);

impl Signer {
    pub(crate) fn new() -> Self {
        Self(KeyPair::generate_unencrypted_keypair(KeyAlgorithm::Ed25519).unwrap())
    }

    pub(crate) fn key(&self) -> Key {
        self.0.pk.to_base64().parse().unwrap()
    }

    pub(crate) fn sign(&self, folder: &Path) {
        let list = fs::File::open(folder.join(LIST)).unwrap();
        let signature = minisign::sign(None, &self.0.sk, list, Some("built by a test"), None);
        fs::write(folder.join(SIGNATURE), signature.unwrap().into_string()).unwrap();
    }
}
