//! Integer benchmark: a chain of SHA-256 blocks (FIPS 180-4), each hashing the previous digest.

use kernels::checksum;

const ROUNDS: u32 = 1_500_000;

fn main() {
    let mut digest = INITIAL;
    for round in 0..ROUNDS {
        digest = compressed(&INITIAL, &message(&digest, round));
    }
    println!("hash {:016x}", checksum(digest.map(u64::from)));
}

/// Builds a padded message block from a digest and a counter.
fn message(digest: &[u32; 8], number: u32) -> [u32; 16] {
    let mut block = [0; 16];
    block[..8].copy_from_slice(digest);
    block[8] = number;
    block[9] = 1 << 31;
    block[15] = 9 * 32;
    block
}

/// The SHA-256 compression function: returns the state after `block`.
fn compressed(state: &[u32; 8], block: &[u32; 16]) -> [u32; 8] {
    let mut schedule = *block;
    let [mut a, mut b, mut c, mut d, mut e, mut f, mut g, mut h] = *state;
    for (round, constant) in CONSTANTS.iter().enumerate() {
        let at = round % 16;
        if round >= 16 {
            schedule[at] = schedule[at]
                .wrapping_add(small_sigma0(schedule[(at + 1) % 16]))
                .wrapping_add(schedule[(at + 9) % 16])
                .wrapping_add(small_sigma1(schedule[(at + 14) % 16]));
        }
        let choice = (e & f) ^ (!e & g);
        let majority = (a & b) ^ (a & c) ^ (b & c);
        let first = h
            .wrapping_add(e.rotate_right(6) ^ e.rotate_right(11) ^ e.rotate_right(25))
            .wrapping_add(choice)
            .wrapping_add(*constant)
            .wrapping_add(schedule[at]);
        let second =
            (a.rotate_right(2) ^ a.rotate_right(13) ^ a.rotate_right(22)).wrapping_add(majority);
        (h, g, f, e) = (g, f, e, d.wrapping_add(first));
        (d, c, b, a) = (c, b, a, first.wrapping_add(second));
    }
    let update = [a, b, c, d, e, f, g, h];
    std::array::from_fn(|word| state[word].wrapping_add(update[word]))
}

const fn small_sigma0(word: u32) -> u32 {
    word.rotate_right(7) ^ word.rotate_right(18) ^ (word >> 3)
}

const fn small_sigma1(word: u32) -> u32 {
    word.rotate_right(17) ^ word.rotate_right(19) ^ (word >> 10)
}

const INITIAL: [u32; 8] = [
    0x6a09_e667,
    0xbb67_ae85,
    0x3c6e_f372,
    0xa54f_f53a,
    0x510e_527f,
    0x9b05_688c,
    0x1f83_d9ab,
    0x5be0_cd19,
];

const CONSTANTS: [u32; 64] = [
    0x428a_2f98,
    0x7137_4491,
    0xb5c0_fbcf,
    0xe9b5_dba5,
    0x3956_c25b,
    0x59f1_11f1,
    0x923f_82a4,
    0xab1c_5ed5,
    0xd807_aa98,
    0x1283_5b01,
    0x2431_85be,
    0x550c_7dc3,
    0x72be_5d74,
    0x80de_b1fe,
    0x9bdc_06a7,
    0xc19b_f174,
    0xe49b_69c1,
    0xefbe_4786,
    0x0fc1_9dc6,
    0x240c_a1cc,
    0x2de9_2c6f,
    0x4a74_84aa,
    0x5cb0_a9dc,
    0x76f9_88da,
    0x983e_5152,
    0xa831_c66d,
    0xb003_27c8,
    0xbf59_7fc7,
    0xc6e0_0bf3,
    0xd5a7_9147,
    0x06ca_6351,
    0x1429_2967,
    0x27b7_0a85,
    0x2e1b_2138,
    0x4d2c_6dfc,
    0x5338_0d13,
    0x650a_7354,
    0x766a_0abb,
    0x81c2_c92e,
    0x9272_2c85,
    0xa2bf_e8a1,
    0xa81a_664b,
    0xc24b_8b70,
    0xc76c_51a3,
    0xd192_e819,
    0xd699_0624,
    0xf40e_3585,
    0x106a_a070,
    0x19a4_c116,
    0x1e37_6c08,
    0x2748_774c,
    0x34b0_bcb5,
    0x391c_0cb3,
    0x4ed8_aa4a,
    0x5b9c_ca4f,
    0x682e_6ff3,
    0x748f_82ee,
    0x78a5_636f,
    0x84c8_7814,
    0x8cc7_0208,
    0x90be_fffa,
    0xa450_6ceb,
    0xbef9_a3f7,
    0xc671_78f2,
];

#[cfg(test)]
mod tests {
    use super::{INITIAL, compressed};

    /// The one-block example from FIPS 180-4.
    #[test]
    fn digest_of_abc_matches_the_standard() {
        let mut block = [0; 16];
        block[0] = 0x6162_6380;
        block[15] = 24;
        let digest = compressed(&INITIAL, &block);
        assert_eq!(digest[..2], [0xba78_16bf, 0x8f01_cfea]);
        assert_eq!(digest[6..], [0xb410_ff61, 0xf200_15ad]);
    }
}
