//! The WebAssembly exports that `web/runtime.js` calls, and the imports that it provides.

#![expect(unsafe_code, reason = "exports and imports of a WebAssembly module")]

use std::cell::RefCell;

use manyhands_core::base::time::Timestamp;
use manyhands_sandbox::embedded::{ForeignMemory, Instance};

use crate::{Agent, Envelope, Slot};

#[link(wasm_import_module = "host")]
unsafe extern "C" {
    /// Copies a message to the script, which must not call back into this module.
    fn emit(head: *const u8, head_bytes: usize, body: *const u8, body_bytes: usize);
    fn read(pointer: u32, to: *mut u8, bytes: usize);
    fn write(pointer: u32, from: *const u8, bytes: usize);
    safe fn pages() -> u32;
    safe fn grow(pages: u32);
    safe fn get(word: u32) -> u64;
    safe fn set(word: u32, value: u64);
}

thread_local! {
    static INBOX: RefCell<Vec<u8>> = RefCell::default();
    static AGENT: RefCell<Option<Agent>> = RefCell::default();
    static SLOT: RefCell<Slot<Guest>> = RefCell::default();
}

/// The guest that this Web Worker most recently instantiated.
#[derive(Debug, Default)]
struct Guest;

impl ForeignMemory for Guest {
    fn size(&self) -> u64 {
        u64::from(pages()) << 16
    }

    fn read(&self, pointer: u32, to: &mut [u8]) {
        // SAFETY: the script writes exactly this slice.
        unsafe { read(pointer, to.as_mut_ptr(), to.len()) }
    }

    fn write(&self, pointer: u32, bytes: &[u8]) {
        // SAFETY: the script only reads this slice.
        unsafe { write(pointer, bytes.as_ptr(), bytes.len()) }
    }
}

impl Instance for Guest {
    fn get(&self, word: u32) -> u64 {
        get(word)
    }

    fn set(&self, word: u32, value: u64) {
        set(word, value);
    }

    fn grow(&self, pages: u32) {
        grow(pages);
    }
}

/// Allocates the buffer for the next message: its body, followed by its header.
#[unsafe(no_mangle)]
extern "C" fn inbox(bytes: usize) -> *mut u8 {
    INBOX.with_borrow_mut(|inbox| {
        *inbox = vec![0; bytes];
        inbox.as_mut_ptr()
    })
}

#[unsafe(no_mangle)]
extern "C" fn to_agent(body_bytes: usize, now_ms: u64) {
    let (message, now) = (take_message(body_bytes), Timestamp(now_ms));
    send(AGENT.with_borrow_mut(|agent| match agent {
        Some(agent) => agent.handle(message, now),
        None => agent.insert(Agent::new(&message, now)).handle(Envelope::bare("tick", 0), now),
    }));
}

#[unsafe(no_mangle)]
extern "C" fn to_slot(body_bytes: usize, now_ms: u64) {
    send(SLOT.with_borrow_mut(|slot| slot.handle(&take_message(body_bytes), Timestamp(now_ms))));
}

/// Returns the index of the next guest function in `ENTRIES` of `web/slot.js`, or -1 if none.
#[unsafe(no_mangle)]
extern "C" fn entry() -> i32 {
    SLOT.with_borrow(|slot| slot.entry().map_or(-1, |entry| entry as i32))
}

#[unsafe(no_mangle)]
extern "C" fn returned(value: i32) {
    SLOT.with_borrow_mut(|slot| slot.run().map(|run| run.returned(value)));
}

/// Handles a call to one of the guest's imports. If this returns -1, the guest must trap.
#[unsafe(no_mangle)]
extern "C" fn call(
    import: usize,
    a: u64,
    b: u64,
    c: u64,
    d: u64,
    e: u64,
    f: u64,
    g: u64,
    h: u64,
    i: u64,
) -> i32 {
    let result =
        SLOT.with_borrow_mut(|slot| slot.run()?.call(import, &[a, b, c, d, e, f, g, h, i]));
    if let Some(preview) = SLOT.with_borrow_mut(|slot| slot.run()?.take_preview()) {
        send(vec![Envelope::new("preview", 0, "", preview.into_bytes())]);
    }
    result.map_or(-1, u32::cast_signed)
}

fn take_message(body_bytes: usize) -> Envelope {
    let mut body = INBOX.take();
    let head = body.split_off(body_bytes);
    let head = String::from_utf8_lossy(&head);
    let mut parts = head.splitn(3, ' ');
    let mut part = || parts.next().unwrap_or_default();
    Envelope::new(part(), part().parse().unwrap_or(0), part(), body)
}

fn send(messages: Vec<Envelope>) {
    for Envelope { topic, number, text, body } in messages {
        let head = format!("{topic} {number} {text}");
        // SAFETY: the script only reads these two slices.
        unsafe { emit(head.as_ptr(), head.len(), body.as_ptr(), body.len()) }
    }
}
