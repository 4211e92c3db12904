//! Lets any member download the ledger, in the format of `manyhands ledger export`.

use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::store::Store as _;
use manyhands_proto::document::ledger::{head_line, row_line};
use tokio::runtime::Handle;

use crate::{Context, PageResult, download};

pub(crate) async fn download(cx: &Context) -> PageResult {
    let head = cx.site.read_store(|store| store.ledger_head()).await?;
    download::generate(cx, "ledger.jsonl", move |site, out| {
        let mut write_line = |text: Vec<u8>| out.write_all(&text).and_then(|()| writeln!(out));
        for skip in (0..head.rows).step_by(PAGE_MAX) {
            let page = site.read_store(move |store| store.ledger(skip, PAGE_MAX));
            let rows = Handle::current().block_on(page)?;
            for row in rows.iter().filter(|row| row.seq <= head.rows) {
                write_line(row_line(row)?)?;
            }
        }
        Ok(write_line(head_line(&site.info.identity, head)?)?)
    })
}
