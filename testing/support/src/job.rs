//! A minimal job, for tests that do not run its program.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{AppVersion, Axis, Draft, Manifest, Values};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;

/// An empty WebAssembly module.
pub const MODULE: &[u8] = b"\0asm\x01\0\0\0";

/// A job of `units` units with a quorum of two.
pub fn manifest(name: &str, units: u32) -> Manifest {
    Manifest::new(draft(name, units)).unwrap()
}

pub fn draft(name: &str, units: u32) -> Draft {
    let module = Digest::of(MODULE);
    let (module_bytes, memory_bytes_max) = (MODULE.len() as u64, 1 << 20);
    let values = Values::Range { start: 1, end: units.into(), step: 1 };
    Draft {
        name: name.to_owned(),
        description: "a test".to_owned(),
        app: AppVersion { module, module_bytes, kind: Kind::Command, memory_bytes_max, profile: 1 },
        args: vec!["{n}".to_owned()],
        env: BTreeMap::new(),
        inputs: Vec::new(),
        stdin: None,
        outputs: Vec::new(),
        axes: vec![Axis { name: "n".to_owned(), values }],
        policy: Policy::default(),
        secret: None,
    }
}

pub fn digest_bytes(digest: Digest) -> Bytes {
    Bytes::copy_from_slice(&digest.0)
}

/// A job file with one unit for each exponent, which tests whether 2^p - 1 is prime.
pub fn mersenne_sweep(name: &str, exponents: &[u32]) -> String {
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tasks/wasm/mersenne.wasm");
    format!(
        "name = {name:?}\nmodule = {module:?}\nkind = \"step\"\nargs = [\"{{p}}\"]\n\
         outputs = [\"result.txt\"]\nmemory = \"64 MiB\"\n[quorum]\nsize = 1\n\
         [[axis]]\nname = \"p\"\nvalues = {exponents:?}\n"
    )
}
