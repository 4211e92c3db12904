//! The slot handshake: the worker sends the allowed folders, and the slot replies with its
//! instruction set and the state of its OS-level isolation.
//!
//! In the protobuf schema, an `Order` is a request, a `Note` is a reply, and a `Wall` is an
//! isolation layer, which `stands` if it is active. A command's `room` is its allowed folders.

use std::path::PathBuf;

use bytes::Bytes;
use manyhands_core::base::limits::NAME_BYTES_MAX;
use manyhands_proto::convert::slot_note;
use manyhands_proto::slot::v1;

use crate::isolation::{AllowedPaths, IsolationLayer};
use crate::os::{decode_path, encode_path};
use crate::slots::command::{Priority, SlotCommand};
use crate::slots::wire::{WireError, note};

/// The maximum length of an isolation layer's description.
const DETAIL_BYTES_MAX: usize = 1 << 10;

/// The content of a slot's first note.
#[derive(Debug, Default)]
pub(super) struct Ready {
    /// The instruction set that the slot compiles guests to.
    pub(super) isa: String,
    pub(super) isolation: Vec<IsolationLayer>,
}

// An `Order` is a message from the agent to a slot, and a `Note` is one from a slot.
pub(super) fn setup_order(command: &SlotCommand) -> v1::order::Order {
    let bytes = |folders: &[PathBuf]| folders.iter().map(|folder| encode_path(folder)).collect();
    v1::order::Order::Setup(v1::Setup {
        compiled_folder: encode_path(&command.compiled_folder),
        readable_folders: bytes(&command.room.readable), // `room`: the allowed paths
        writable_folders: bytes(&command.room.writable),
        lowest_priority: command.priority == Priority::Lowest,
    })
}

/// The folders that a slot process may access.
#[derive(Debug)]
pub(super) struct Confinement {
    pub(super) compiled_folder: PathBuf,
    /// Applies until the first guest runs. Compiled modules are writable.
    pub(super) initial: AllowedPaths,
    /// Applies afterwards. Compiled modules are read-only, because other slots execute them.
    pub(super) narrowed: AllowedPaths,
}

pub(super) fn confinement(setup: &v1::Setup) -> Confinement {
    let compiled_folder = decode_path(&setup.compiled_folder);
    let paths = |folders: &[Bytes]| folders.iter().map(|folder| decode_path(folder)).collect();
    let mut initial = AllowedPaths {
        readable: paths(&setup.readable_folders),
        writable: paths(&setup.writable_folders),
    };
    let mut narrowed = initial.clone();
    initial.writable.push(compiled_folder.clone());
    narrowed.readable.push(compiled_folder.clone());
    Confinement { compiled_folder, initial, narrowed }
}

pub(super) fn ready_note(isa: &str, layers: &[IsolationLayer]) -> v1::Note {
    let encode = |IsolationLayer { name, stands, detail }| v1::Wall { name, stands, detail };
    let layers = layers.iter().cloned().map(encode).collect();
    // `walls` is the wire name of the isolation layers.
    note(v1::note::Note::Ready(v1::Ready { isa: isa.to_owned(), walls: layers }))
}

/// Parses and validates a slot's first note.
pub(super) fn parse_ready(bytes: &[u8]) -> Result<Ready, WireError> {
    let note = slot_note(bytes).map_err(|_source| WireError("cannot decode the first message"))?;
    let v1::note::Note::Ready(v1::Ready { isa, walls: layers }) = note else {
        return Err(WireError("the first message is not the handshake"));
    };
    if isa.is_empty() || isa.len() > NAME_BYTES_MAX {
        return Err(WireError("the name of the CPU architecture is empty or too long"));
    }
    let is_short = |layer: &v1::Wall| {
        layer.name.len() <= NAME_BYTES_MAX && layer.detail.len() <= DETAIL_BYTES_MAX
    };
    if !layers.iter().all(is_short) {
        return Err(WireError("the description of an isolation layer is too long"));
    }
    let decode = |v1::Wall { name, stands, detail }| IsolationLayer { name, stands, detail };
    Ok(Ready { isa, isolation: layers.into_iter().map(decode).collect() })
}
