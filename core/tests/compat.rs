//! Checks at compile time that the module paths and type names of earlier releases still resolve.
#![expect(unused_imports, reason = "importing is the test")]

use manyhands_core::agent::{
    self as _, availability as _, checkpoint as _, energy as _, fetch as _,
    governor::{
        self as _, defaults as _, hours as _, limits as _, reading as _, reason as _, rule as _,
        tally as _,
    },
    looking as _, pilot as _, retry as _, selfchosen as _, share as _,
};
use manyhands_core::manifest::{
    self as _, artefact as _, axis as _, draft as _, error as _, kept as _, profile as _,
    table as _, template as _, unit as _,
};
use manyhands_core::peer::{
    self as _, address as _, candidates as _, coordinators as _, holders as _, naming as _,
    record as _, table as _, tracker as _, whereabouts as _,
};
use manyhands_core::store::{
    self as _,
    conformance::{
        self as _, cases as _, disputed as _, forgotten as _, rows as _, scientists as _,
        trusted as _,
    },
    memory as _,
};
use manyhands_core::trust::{self as _, bisect as _, dispute as _};
use manyhands_core::{
    account as _, act as _, backoff as _, badge as _, block as _, command as _, credit as _,
    crowd as _, digest as _, disk as _, dispute as _, effect as _, engine as _, estimate as _,
    file_axis as _, forecast as _, host as _, id as _, invariant as _, invite as _, job as _,
    key as _, layout as _, lease as _, ledger as _, limits as _, locality as _, mix as _,
    order as _, outlook as _, part as _, party as _, path as _, policy as _, private as _,
    quantity as _, query as _, rank as _, refusal as _, replica as _, reply as _, requirement as _,
    results as _, retention as _, schedule as _, settings as _, shape as _, size as _,
    statement as _, swarm as _, terms as _, text as _, time as _, transition as _, unseen as _,
    validate as _, volunteer as _, work_unit as _,
};

// Types that were renamed or moved.
use manyhands_core::act::Act as _;
use manyhands_core::agent::selfchosen::Commitment as _;
use manyhands_core::agent::selfchosen::Salt as _;
use manyhands_core::agent::share::Place as _;
use manyhands_core::block::Block as _;
use manyhands_core::crowd::Awaited as _;
use manyhands_core::crowd::Crowd as _;
use manyhands_core::outlook::Outlook as _;
use manyhands_core::part::Part as _;
use manyhands_core::peer::Place as _;
#[expect(deprecated, reason = "the path must still resolve")]
use manyhands_core::peer::gossip::{Event as _, Gossip as _, Message as _, News as _, Send as _};
use manyhands_core::peer::whereabouts::Place as _;
use manyhands_core::query::Kept as _;
use manyhands_core::refusal::Reached as _;
use manyhands_core::shape::Place as _;
use manyhands_core::terms::Terms as _;
use manyhands_core::unseen::Looking as _;
use manyhands_core::work_unit::Turn as _;
