//! Tests which sandbox profile a module needs.

use manyhands_passes::clock;
use manyhands_prepare::{MODULE_BYTES_MAX_2, PROFILES, prepare};
use wasm_encoder::{CustomSection, DataSection, Section as _};

/// A command with a passive data segment of `data_bytes`, and a custom section of `custom_bytes`.
fn command(data_bytes: usize, custom_bytes: usize) -> Vec<u8> {
    let wat = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
    let mut wasm = wat::parse_str(wat).unwrap();
    DataSection::new().passive(vec![7; data_bytes]).append_to(&mut wasm);
    CustomSection { name: "".into(), data: vec![7; custom_bytes].into() }.append_to(&mut wasm);
    wasm
}

#[test]
fn large_module_needs_profile_3() {
    let profile = |data, custom| prepare(&command(data, custom)).unwrap().report.profile_min;
    assert_eq!(profile(1 << 10, 0), PROFILES[0]);
    assert_eq!(profile(MODULE_BYTES_MAX_2 - 1024, 0), PROFILES[0]);
    assert_eq!(profile(MODULE_BYTES_MAX_2, 0), PROFILES[1]);
    // Custom sections do not count, because preparation drops them.
    assert_eq!(profile(1 << 10, MODULE_BYTES_MAX_2), PROFILES[0]);
}

/// Programs and their prepared digests from before profile 3 existed. After rebuilding a program,
/// take its new digest from the last release's `prepare`.
const PROFILE_2_DIGESTS: [(&[u8], &str); 6] = [
    (
        include_bytes!("../../../guests/tour-c.wasm"),
        "f847e25195f8717ed01e20f2f84fecd585b51b56bec939ac4b75df6f32af3862",
    ),
    (
        include_bytes!("../../../guests/tour-rust.wasm"),
        "3ddb4f783ab1dc9063eb841e0afd4d39c64494cf3e53f4dfc3f08459b7c5e6d2",
    ),
    (
        include_bytes!("../../../guests/walk.wasm"),
        "0343234a605edb2b825cb224776763ffdb86bc1907f5354626128bfa988ff101",
    ),
    (
        include_bytes!("../../../guests/graphs.wasm"),
        "ecdda2196d6f1901bc88e0a62f3643134f6e7c27f03d351f31b4078573dc2e77",
    ),
    (
        include_bytes!("../../../../tasks/wasm/dedoppler.wasm"),
        "ed2c65982100f869884d81cd59851c415e7318a41a12571ccdcdb7c489d09de8",
    ),
    (
        include_bytes!("../../../../tasks/wasm/lennard-jones.wasm"),
        "de88b3cee6f0f2175ef73d1f68f3a520429aa11200541732148c9ae4c028ac64",
    ),
];

/// Existing profile 2 jobs must keep running, so their prepared bytes must never change.
#[test]
fn profile_2_digests_are_unchanged() {
    for (input, expected) in PROFILE_2_DIGESTS {
        let submitted = clock::add_random_offset(input).unwrap().unwrap_or_else(|| input.to_vec());
        let prepared = prepare(&submitted).unwrap();
        assert_eq!(blake3::Hash::from_bytes(prepared.digest).to_hex().as_str(), expected);
        assert_eq!(prepared.report.profile_min, PROFILES[0]);
    }
}
