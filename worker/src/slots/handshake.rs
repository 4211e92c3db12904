//! The slot handshake: the worker sends the allowed folders, and the slot replies with its
//! instruction set and the state of its OS-level isolation.

use std::path::PathBuf;

use bytes::Bytes;
use manyhands_core::base::limits::NAME_BYTES_MAX;
use manyhands_proto::internal::{
    SlotReply, SlotReplyFrame, SlotRequest, WireIsolationLayer, decode_slot_reply,
};
use manyhands_proto::slot::v1;

use crate::isolation::{AllowedPaths, IsolationLayer};
use crate::os::{decode_path, encode_path};
use crate::slots::command::{Priority, SlotCommand};
use crate::slots::wire::{WireError, reply_frame};

/// The maximum length of an isolation layer's description.
const DETAIL_BYTES_MAX: usize = 1 << 10;

/// The content of a slot's first reply.
#[derive(Debug, Default)]
pub(super) struct Ready {
    /// The instruction set that the slot compiles guests to.
    pub(super) isa: String,
    pub(super) isolation: Vec<IsolationLayer>,
}

pub(super) fn setup_request(command: &SlotCommand, optimised: Option<&[u8; 32]>) -> SlotRequest {
    let bytes = |folders: &[PathBuf]| folders.iter().map(|folder| encode_path(folder)).collect();
    SlotRequest::Setup(v1::Setup {
        compiled_folder: encode_path(&command.compiled_folder),
        readable_folders: bytes(&command.allowed_paths().readable),
        writable_folders: bytes(&command.allowed_paths().writable),
        lowest_priority: command.priority == Priority::Lowest,
        optimised_module: optimised.map_or_else(Bytes::new, |it| Bytes::copy_from_slice(it)),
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

pub(super) fn ready_reply(isa: &str, layers: &[IsolationLayer]) -> SlotReplyFrame {
    let encode =
        |IsolationLayer { name, stands, detail }| WireIsolationLayer { name, stands, detail };
    let layers = layers.iter().cloned().map(encode).collect();
    reply_frame(SlotReply::Ready(v1::Ready { isa: isa.to_owned(), walls: layers }))
}

/// Parses and validates a slot's first reply.
pub(super) fn parse_ready(bytes: &[u8]) -> Result<Ready, WireError> {
    let reply =
        decode_slot_reply(bytes).map_err(|_source| WireError("cannot decode the first message"))?;
    let SlotReply::Ready(v1::Ready { isa, walls: layers }) = reply else {
        return Err(WireError("the first message is not the handshake"));
    };
    if isa.is_empty() || isa.len() > NAME_BYTES_MAX {
        return Err(WireError("the name of the CPU architecture is empty or too long"));
    }
    let is_short = |layer: &WireIsolationLayer| {
        layer.name.len() <= NAME_BYTES_MAX && layer.detail.len() <= DETAIL_BYTES_MAX
    };
    if !layers.iter().all(is_short) {
        return Err(WireError("the description of an isolation layer is too long"));
    }
    let decode =
        |WireIsolationLayer { name, stands, detail }| IsolationLayer { name, stands, detail };
    Ok(Ready { isa, isolation: layers.into_iter().map(decode).collect() })
}
