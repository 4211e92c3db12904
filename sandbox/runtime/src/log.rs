//! A bounded buffer that retains the head and the tail of a guest's standard error.

use std::collections::VecDeque;
use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};

#[derive(Debug)]
pub(crate) struct Log {
    head: Vec<u8>,
    tail: VecDeque<u8>,
    written_bytes: u64,
    head_bytes_max: usize,
    tail_bytes_max: usize,
}

impl Log {
    pub(crate) fn new(bytes_max: u32) -> Self {
        let bytes_max = bytes_max as usize;
        let head_bytes_max = bytes_max / 2;
        Self {
            head: Vec::new(),
            tail: VecDeque::new(),
            written_bytes: 0,
            head_bytes_max,
            tail_bytes_max: bytes_max - head_bytes_max,
        }
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) {
        self.written_bytes = self.written_bytes.saturating_add(bytes.len() as u64);
        let (first, rest) = bytes.split_at(bytes.len().min(self.head_bytes_max - self.head.len()));
        self.head.extend_from_slice(first);
        let rest = &rest[rest.len().saturating_sub(self.tail_bytes_max)..];
        let excess = (self.tail.len() + rest.len()).saturating_sub(self.tail_bytes_max);
        self.tail.drain(..excess);
        self.tail.extend(rest);
    }

    /// The retained text, with a note where bytes were omitted.
    pub(crate) fn text(&self) -> String {
        let retained = (self.head.len() + self.tail.len()) as u64;
        let tail: Vec<u8> = self.tail.iter().copied().collect();
        let (head, tail) = (String::from_utf8_lossy(&self.head), String::from_utf8_lossy(&tail));
        match self.written_bytes - retained {
            0 => format!("{head}{tail}"),
            omitted => format!("{head}\n[{omitted} bytes left out]\n{tail}"),
        }
    }

    /// Up to `bytes_max` bytes from the end of the retained text.
    pub(crate) fn tail(&self, bytes_max: usize) -> String {
        let joined: Vec<u8> = self.head.iter().chain(&self.tail).copied().collect();
        let last = &joined[joined.len().saturating_sub(bytes_max)..];
        String::from_utf8_lossy(last).into_owned()
    }

    pub(crate) fn encode<W: Write>(&self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.u64(self.written_bytes)?;
        encoder.bytes(&self.head)?;
        let (a, b) = self.tail.as_slices();
        encoder.bytes(&[a, b].concat())
    }

    pub(crate) fn restore<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<()> {
        self.written_bytes = decoder.u64()?;
        self.head = decoder.bytes(self.head_bytes_max as u64)?;
        self.tail = decoder.bytes(self.tail_bytes_max as u64)?.into();
        if self.written_bytes < (self.head.len() + self.tail.len()) as u64 {
            return Err(malformed("the saved log has the wrong length"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::Log;

    #[test]
    fn retains_head_and_tail() {
        let mut log = Log::new(8);
        for word in ["ab", "cdef", "ghij", "k"] {
            log.write(word.as_bytes());
        }
        assert_eq!(log.text(), "abcd\n[3 bytes left out]\nhijk");
        assert_eq!(log.tail(3), "ijk");
        assert_eq!(log.tail(100), "abcdhijk");
    }

    #[test]
    fn truncates_a_write_larger_than_the_buffer() {
        let mut log = Log::new(4);
        log.write(b"0123456789");
        assert_eq!(log.text(), "01\n[6 bytes left out]\n89");
    }

    #[test]
    fn zero_capacity_retains_nothing() {
        let mut log = Log::new(0);
        log.write(b"x");
        assert_eq!(log.text(), "\n[1 bytes left out]\n");
    }
}
