//! Jobs with private inputs: the coordinator stores the job's secret and sends keys with leases.

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Artefact, Axis, Draft, Input, Manifest, Source, Values};
use manyhands_core::job::private::{JobSecret, Salt};
use manyhands_proto::convert::{encode_manifest, input_keys};
use manyhands_proto::private::Cipher;
use tonic::Code;

use crate::grid::{Client, Grid, draft};

const SECRET: JobSecret = JobSecret([7; 32]);
/// The plaintext inputs of unit 0, of unit 1, and of both.
const TEXTS: [&[u8]; 3] = [b"of the first", b"of the second", b"of both"];

fn salt(text: &[u8]) -> Salt {
    SECRET.salt(&Digest::of(text))
}

/// Encrypts and uploads a private input.
async fn put(scientist: &mut Client, text: &[u8]) -> Artefact {
    let mut bytes = text.to_vec();
    Cipher::new(&SECRET.key(&salt(text))).apply(&mut bytes);
    let digest = scientist.put(&bytes).await.unwrap();
    Artefact { name: "x".to_owned(), digest, bytes: bytes.len() as u64, salt: Some(salt(text)) }
}

/// Uploads a job of two units, each of which reads its own private file and a shared one.
async fn upload_job(scientist: &mut Client) -> Manifest {
    let [first, second, both] = TEXTS;
    let files = vec![put(scientist, first).await, put(scientist, second).await];
    let both = Source::Fixed(put(scientist, both).await);
    let axes = vec![Axis { name: "n".to_owned(), values: Values::Files(files) }];
    let inputs = vec![Input { path: "both".to_owned(), source: both }];
    let stdin = Some(Source::Axis("n".to_owned()));
    let secret = Some(SECRET.commitment());
    let manifest = Manifest::new(Draft { axes, inputs, stdin, secret, ..draft("private", 2) });
    let manifest = manifest.unwrap();
    let (bytes, _) = encode_manifest(&manifest).unwrap();
    scientist.put(&bytes).await.unwrap();
    scientist.put(crate::grid::MODULE).await.unwrap();
    manifest
}

#[tokio::test]
async fn lease_has_only_its_units_keys_even_after_restart() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let manifest = upload_job(&mut scientist).await;
    scientist.try_submit_with(&manifest, &SECRET.0).await.unwrap();
    let grid = grid.restart().await;

    let mut worker = grid.host().await;
    worker.want(2).await;
    let mut leases = worker.leases().await.leases;
    leases.sort_unstable_by_key(|lease| lease.replica.unwrap().unit);
    let keys: Vec<_> = leases.iter().map(|lease| input_keys(lease).unwrap()).collect();
    let [first, second, both] = TEXTS.map(|text| SECRET.key(&salt(text)));
    assert_eq!(keys, [[both, first], [both, second]]);
}

#[tokio::test]
async fn submission_with_wrong_secret_is_refused() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let manifest = upload_job(&mut scientist).await;
    for (secret, message) in [
        (&[][..], "the job's encryption secret has 0 bytes, but must have 32"),
        (&[7; 31], "the job's encryption secret has 31 bytes, but must have 32"),
        (&[8; 32], "the encryption secret is not the one that this job was created with"),
    ] {
        let refused = scientist.try_submit_with(&manifest, secret).await.unwrap_err();
        assert_eq!((refused.code(), refused.message()), (Code::InvalidArgument, message));
    }
    let open = crate::grid::manifest("open", 1);
    let (bytes, _) = encode_manifest(&open).unwrap();
    scientist.put(&bytes).await.unwrap();
    let refused = scientist.try_submit_with(&open, &SECRET.0).await.unwrap_err();
    assert_eq!(
        refused.message(),
        "an encryption secret was sent, but the job has no private inputs"
    );
}
