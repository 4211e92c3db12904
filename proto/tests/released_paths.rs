//! Checks that the default features provide the released paths of moved and feature-gated items.
#![expect(unused_imports, reason = "the test is that this file compiles")]

use manyhands_proto::advice::{dial, file, listen, new_file, own_words, value};
use manyhands_proto::disk::{closed_folder, private, private_folder, replace, sync_folder};
use manyhands_proto::document::coordinators::{CoordinatorsFileError, read_file, write_file};
use manyhands_proto::identity::{
    BadSignature, COPIED_HOST, Context, Identity, KEY_BYTES, KeyError, KeyFileError, PublicKey,
    SIGNATURE_BYTES,
};
use manyhands_proto::lan::{Announcement, FOUND_MAX, Found, LanError, Role, Search};
use manyhands_proto::link::{
    Address, AddressError, AssertKey, Bounds, CONNECT_MAX, Channel, Connection, Endpoint, Incoming,
    KEY_HEADER, LinkError, Linked, LoopbackAddr, NotLoopback, Peer, PeerError, Proof, Proxy,
    ProxyError, ServerTls, Services, WrongKey, connect, connect_first, connect_within, peer, serve,
    server_config,
};
use manyhands_proto::pages::{
    Certificate, CertificateError, STYLE, is_link, login, serve as _, serve_to,
};
use manyhands_proto::pushback::with_pushback;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::work_server::WorkServer;
use manyhands_proto::version::unknown_call;

const _: () = {
    let _ = (Identity::generate, Identity::load, Identity::load_or_create);
    let _items = (CoordinatorsFileError::Read, |channel: Channel| login(channel));
};
