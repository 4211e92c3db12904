//! A small picture of the program's state, which the worker shows to the volunteer.

/// The maximum width and height, in pixels.
const SIDE_MAX: u16 = 256;

#[cfg(target_family = "wasm")]
mod host {
    /// A descriptor that is never open. The worker keeps what is written to it, and fails the call.
    const DESCRIPTOR: i32 = 0x4d48_5056;

    #[expect(unsafe_code, reason = "a libc function can only be declared in an extern block")]
    // SAFETY: the signature is that of POSIX.
    unsafe extern "C" {
        fn write(descriptor: i32, bytes: *const std::ffi::c_void, count: usize) -> isize;
    }

    #[expect(unsafe_code, reason = "the standard library cannot write to a closed descriptor")]
    pub(super) fn offer(picture: impl FnOnce() -> Vec<u8>) {
        let bytes = picture();
        // SAFETY: the pointer and the length describe `bytes`, which the call only reads.
        unsafe { write(DESCRIPTOR, bytes.as_ptr().cast(), bytes.len()) };
    }
}

#[cfg(not(target_family = "wasm"))]
mod host {
    /// A native run has no worker to show the picture.
    pub(super) fn offer(_picture: impl FnOnce() -> Vec<u8>) {}
}

/// Offers a picture of the program's state to the volunteer. It is not part of the result, and does
/// not leave the volunteer's machine. A few pictures a second are enough.
///
/// `pixel` returns the red, green and blue at a column and a row, counted from the top left.
/// Anything beyond 256 by 256 pixels is cropped. Does nothing in a native run.
pub fn preview(width: u16, height: u16, pixel: impl Fn(u16, u16) -> [u8; 3]) {
    host::offer(|| encode(width.min(SIDE_MAX), height.min(SIDE_MAX), pixel));
}

fn encode(width: u16, height: u16, pixel: impl Fn(u16, u16) -> [u8; 3]) -> Vec<u8> {
    let mut bytes = [width.to_le_bytes(), height.to_le_bytes()].concat();
    for row in 0..height {
        bytes.extend((0..width).flat_map(|column| pixel(column, row)));
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_precedes_the_rows() {
        let bytes = encode(2, 1, |column, _| [u8::from(column == 1), 7, 8]);
        assert_eq!(bytes, [2, 0, 1, 0, 0, 7, 8, 1, 7, 8]);
    }
}
