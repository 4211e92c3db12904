//! Rewrites the folder in which conda installed an environment to its place in the image.

use memchr::{memchr, memmem};

/// Replaces a path by one that is not longer.
#[derive(Debug)]
pub(crate) struct Relocation {
    from: Vec<u8>,
    to: &'static str,
}

impl Relocation {
    /// `None` if `from` is too short.
    pub(crate) fn new(from: Vec<u8>, to: &'static str) -> Option<Self> {
        (from.len() >= to.len()).then_some(Self { from, to })
    }

    /// The new content, or `None` if it has no such path. As conda does, this keeps the offsets in
    /// a binary file, by padding each changed C string with zero bytes.
    pub(crate) fn apply(&self, content: &[u8]) -> Option<Vec<u8>> {
        memmem::find(content, &self.from)?;
        if memchr(0, content).is_none() {
            return Some(self.replace(content));
        }
        let (mut moved, mut done) = (content.to_vec(), 0);
        while let Some(start) = memmem::find(&content[done..], &self.from).map(|at| done + at) {
            done = memchr(0, &content[start..]).map_or(content.len(), |length| start + length);
            let mut string = self.replace(&content[start..done]);
            string.resize(done - start, 0);
            moved[start..done].copy_from_slice(&string);
        }
        Some(moved)
    }

    fn replace(&self, text: &[u8]) -> Vec<u8> {
        let (mut replaced, mut done) = (Vec::new(), 0);
        for start in memmem::find_iter(text, &self.from) {
            replaced.extend([&text[done..start], self.to.as_bytes()].concat());
            done = start + self.from.len();
        }
        replaced.extend(&text[done..]);
        replaced
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_shrinks_and_binaries_keep_their_offsets() {
        let relocation = Relocation::new(b"/build/x".to_vec(), "/env").unwrap();
        assert_eq!(relocation.apply(b"/build/y\0"), None);
        assert_eq!(relocation.apply(b"#!/build/x/sh\n/build/x").unwrap(), b"#!/env/sh\n/env");
        assert_eq!(
            relocation.apply(b"\x7f\0/build/x/a:/build/x/b\0end/build/x").unwrap(),
            b"\x7f\0/env/a:/env/b\0\0\0\0\0\0\0\0\0end/env\0\0\0\0"
        );
    }
}
