//! The ledger as `manyhands ledger export` writes it, for everybody who has joined.

use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::store::Store as _;
use manyhands_proto::document::ledger::{head_line, row_line};
use tokio::runtime::Handle;

use crate::site::download::written;
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn download(v: &Visit) -> Shown {
    v.require(v.who.is_some())?;
    let head = v.grid(|store| store.ledger_head()).await?;
    written(v, "ledger.jsonl", move |ground, out| {
        let mut line = |text: Vec<u8>| out.write_all(&text).and_then(|()| writeln!(out));
        for skip in (0..head.rows).step_by(PAGE_MAX) {
            let rows = Handle::current()
                .block_on(ground.setup.reader.read(move |store| store.ledger(skip, PAGE_MAX)))?;
            for row in rows.iter().filter(|row| row.seq <= head.rows) {
                line(row_line(row)?)?;
            }
        }
        Ok(line(head_line(&ground.shared.identity, head)?)?)
    })
}
