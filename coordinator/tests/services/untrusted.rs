//! Upload and download limits for untrusted hosts: browser tabs and openly enrolled workers.

use manyhands_coordinator::Config;
use manyhands_coordinator::config::Browsers;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Artefact, Axis, Manifest, Source, Values};
use manyhands_proto::convert::encode_manifest;
use tonic::Code;

use crate::grid::{Grid, MODULE, draft, manifest};
use crate::tab::Tab;
use crate::visitor::with_site;

const MIB: usize = 1 << 20;

async fn public_grid(change: impl FnOnce(&mut Config)) -> Grid {
    Grid::with(|config| {
        with_site(config);
        config.site.as_mut().unwrap().browsers = Browsers::Anonymous;
        change(config);
    })
    .await
}

fn with_output_limit(mib: u64) -> Manifest {
    let mut draft = draft("small", 10);
    draft.policy.output_bytes_max = mib << 20;
    Manifest::new(draft).unwrap()
}

/// Uploads distinct 1 MiB blobs until one is refused. Returns the number stored and the error.
async fn flood(tab: &mut Tab, from: u8) -> (u8, tonic::Status) {
    for number in 0..100 {
        if let Err(status) = tab.put(&vec![from + number; MIB]).await {
            return (number, status);
        }
    }
    panic!("100 blobs were stored");
}

#[tokio::test]
async fn tab_uploads_what_its_leases_allow() {
    let grid = public_grid(|_| {}).await;
    let mut scientist = grid.scientist().await;
    scientist.submit(&with_output_limit(2)).await;
    scientist.put(&vec![200; MIB]).await.unwrap();
    let mut tab = Tab::open(&grid).await;
    assert_eq!(flood(&mut tab, 0).await.0, 0);
    tab.lease().await;
    for _ in 0..10 {
        tab.put(&vec![200; MIB]).await.expect("a blob that is stored already costs nothing");
    }
    // A lease also allows 4 KiB for each of the 1,000 outputs that a unit can have.
    let (stored, refusal) = flood(&mut tab, 0).await;
    assert_eq!((stored, refusal.code()), (5, Code::FailedPrecondition));
    tab.lease().await;
    assert_eq!(flood(&mut tab, 100).await.0, 6);
}

#[tokio::test]
async fn new_tabs_share_the_daily_budgets() {
    for key in ["uploads.per_address", "uploads.total"] {
        let grid = public_grid(|config| match key {
            "uploads.total" => config.uploads.daily.total = 5 << 19,
            _ => config.uploads.daily.per_address = 5 << 19,
        })
        .await;
        let mut scientist = grid.scientist().await;
        let job = scientist.submit(&manifest("large", 10)).await.job;
        let _enough_for_a_quorum = [grid.host().await, grid.host().await];
        for (from, expected) in [(0, 3), (100, 0)] {
            let mut tab = Tab::open(&grid).await;
            tab.lease().await;
            let (stored, refusal) = flood(&mut tab, from).await;
            assert_eq!((stored, refusal.code()), (expected, Code::ResourceExhausted));
            assert!(refusal.message().contains(key), "{refusal}");
            let state = scientist.job(job).await;
            assert!(state.waits_for.contains(key) && state.left_ms.is_none(), "{state:?}");
        }
        assert_eq!(scientist.job(job).await.warnings.len(), usize::from(key == "uploads.total"));
        let mut worker = grid.host().await;
        worker.client.put(&vec![250; MIB]).await.expect_err("it has no lease");
        worker.lease().await;
        worker.client.put(&vec![250; MIB]).await.expect("it is on a private network");
    }
}

#[tokio::test]
async fn uploads_respect_disk_reserve_which_is_larger_for_untrusted_hosts() {
    let free = fs4::available_space(std::env::temp_dir()).unwrap();
    let grid = public_grid(|config| config.blobs.reserve_bytes = Some(free / 4 * 3)).await;
    let job = grid.scientist().await.submit(&manifest("any", 1)).await.job;
    let refusal = grid.host().await.client.put(b"result").await.unwrap_err();
    assert!(refusal.code() == Code::Unavailable && refusal.message().contains("blobs.reserve"));
    grid.host_for_volunteer("ada").await.client.put(b"result").await.unwrap();

    let grid = Grid::in_dir(grid.stop().await, |it| it.blobs.reserve_bytes = Some(2 * free)).await;
    let mut scientist = grid.scientist().await;
    assert!(scientist.put(b"input").await.unwrap_err().message().contains("blobs.reserve"));
    assert!(scientist.job(job).await.waits_for.contains("frees disk space"));
}

#[tokio::test]
async fn tab_reads_only_the_blobs_of_its_leases() {
    let grid = public_grid(|_| {}).await;
    let mut scientist = grid.scientist().await;
    let mut files = Vec::new();
    for name in ["a", "b"] {
        let digest = scientist.put(name.as_bytes()).await.unwrap();
        files.push(Artefact { name: name.to_owned(), digest, bytes: 1, salt: None });
    }
    let mut draft = draft("files", 1);
    draft.axes = vec![Axis { name: "n".to_owned(), values: Values::Files(files.clone()) }];
    draft.stdin = Some(Source::Axis("n".to_owned()));
    let manifest = Manifest::new(draft).unwrap();
    scientist.submit(&manifest).await;
    let other = scientist.put(b"of another job").await.unwrap();
    let blobs = [
        encode_manifest(&manifest).unwrap().1,
        Digest::of(MODULE),
        files[0].digest,
        files[1].digest,
        other,
    ];

    let mut tab = Tab::open(&grid).await;
    for readable in [0, 3, 4] {
        if readable > 0 {
            assert_eq!(tab.lease().await.unit, readable - 3);
        }
        for (number, digest) in (0..).zip(blobs) {
            let refusal = tab.get(digest).await.err().map(|status| status.code());
            assert_eq!(refusal, (number >= readable).then_some(Code::PermissionDenied), "{number}");
        }
    }
}
