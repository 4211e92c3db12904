//! Tests the switch of allocators. It happens once per process, so it needs its own binary.

use manyhands_coordinator::{Allocator, Config, Coordinator};

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

#[tokio::test]
async fn blocks_allocated_before_and_after_start_can_be_resized_and_freed() {
    let blocks = || [1, 1 << 10, 1 << 17, 1 << 26].map(|bytes| vec![7_u8; bytes]);
    let before = blocks();
    let folder = tempfile::tempdir().unwrap();
    let mut config = Config::in_folder(folder.path().to_owned());
    config.listen = "127.0.0.1:0".parse().unwrap();
    Coordinator::start(config).await.unwrap().serve(async {}).await.unwrap();
    for (mut old, mut new) in before.into_iter().zip(blocks()) {
        old.extend_from_within(..);
        new.extend_from_within(..);
        assert!(old == new && old.ends_with(&[7, 7]));
    }
}
