//! Which profile a module needs.

use manyhands_prepare::{MODULE_BYTES_MAX_2, PROFILES, clock, prepare};

/// A command with a segment of `data_bytes`, and a custom section of `custom_bytes`.
fn command(data_bytes: usize, custom_bytes: usize) -> Vec<u8> {
    let wat = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;
    let mut wasm = wat::parse_str(wat).unwrap();
    // One passive segment: flag 1, its length, its bytes.
    let mut data = vec![1, 1];
    data.extend(leb(data_bytes));
    data.resize(data.len() + data_bytes, 7);
    let mut custom = leb(0);
    custom.resize(custom.len() + custom_bytes, 7);
    for (id, section) in [(11, data), (0, custom)] {
        wasm.push(id);
        wasm.extend(leb(section.len()));
        wasm.extend(section);
    }
    wasm
}

fn leb(mut value: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while value > 0x7f {
        bytes.push(u8::try_from(value & 0x7f).unwrap() | 0x80);
        value >>= 7;
    }
    bytes.push(u8::try_from(value).unwrap());
    bytes
}

#[test]
fn a_large_module_needs_the_third() {
    let of = |data, custom| prepare(&command(data, custom)).unwrap().report.profile_min;
    assert_eq!(of(1 << 10, 0), PROFILES[0]);
    assert_eq!(of(MODULE_BYTES_MAX_2 - 1024, 0), PROFILES[0]);
    assert_eq!(of(MODULE_BYTES_MAX_2, 0), PROFILES[1]);
    // What preparation drops does not count: sandboxes never see it.
    assert_eq!(of(1 << 10, MODULE_BYTES_MAX_2), PROFILES[0]);
}

/// Programs, and the digests to which they were prepared when there was no third profile. Whoever builds one anew
/// takes its digest from `prepare` of the last release.
const OF_THE_SECOND: [(&[u8], &str); 6] = [
    (
        include_bytes!("../../../tests/guests/tour-c.wasm"),
        "f847e25195f8717ed01e20f2f84fecd585b51b56bec939ac4b75df6f32af3862",
    ),
    (
        include_bytes!("../../../tests/guests/tour-rust.wasm"),
        "3ddb4f783ab1dc9063eb841e0afd4d39c64494cf3e53f4dfc3f08459b7c5e6d2",
    ),
    (
        include_bytes!("../../../tests/guests/walk.wasm"),
        "0343234a605edb2b825cb224776763ffdb86bc1907f5354626128bfa988ff101",
    ),
    (
        include_bytes!("../../../tests/guests/graphs.wasm"),
        "ecdda2196d6f1901bc88e0a62f3643134f6e7c27f03d351f31b4078573dc2e77",
    ),
    (
        include_bytes!("../../../../tasks/wasm/dedoppler.wasm"),
        "6817bd4ade94a24ff400bbee8d0f500e5a018567752b428b098e2565ec7f681c",
    ),
    (
        include_bytes!("../../../../tasks/wasm/lennard-jones.wasm"),
        "1302dd3e46ec230425ab658d595161c8f32e5bed3919fed6209875f613ad6556",
    ),
];

/// Jobs of the second profile go on: their programs are prepared to the same bytes for ever.
#[test]
fn the_second_stays_as_it_is() {
    for (given, expected) in OF_THE_SECOND {
        let registered = clock::scatter(given).unwrap().unwrap_or_else(|| given.to_vec());
        let prepared = prepare(&registered).unwrap();
        assert_eq!(blake3::Hash::from_bytes(prepared.digest).to_hex().as_str(), expected);
        assert_eq!(prepared.report.profile_min, PROFILES[0]);
    }
}
