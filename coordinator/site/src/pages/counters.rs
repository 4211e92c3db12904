//! The project's four headline numbers, for the home page and for embedding in other sites.

use axum::response::IntoResponse as _;
use http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use manyhands_core::credit::MicroCredits;
use maud::{Markup, html};
use tonic::Status;

use crate::community::totals::{self, ALL_VOLUNTEERS, Period, Totals};
use crate::widgets::{credits, figures, number};
use crate::{Context, PageResult, layout};

/// Any site may frame the counters, since they have no controls that clickjacking could abuse.
const EMBED_POLICY: &str = "default-src 'none'; img-src 'self'; style-src 'self'; \
                            script-src 'self'; base-uri 'none'; form-action 'none'";

pub(super) struct Counters {
    machines: u64,
    volunteers: u64,
    work: Totals,
}

impl Counters {
    pub(super) async fn read(cx: &Context) -> Result<Self, Status> {
        let machines = cx.site.grid.connected_hosts();
        let counters = cx.site.community.read(move |db| {
            let volunteers = totals::count_above(db, MicroCredits(0))?;
            Ok(Self { machines, volunteers, work: totals::get(db, ALL_VOLUNTEERS, Period::ALL)? })
        });
        counters.await
    }

    pub(super) fn render(&self, cx: &Context) -> Markup {
        figures(&[
            (cx.t("Machines online"), number(self.machines)),
            (cx.t("Volunteers"), number(self.volunteers)),
            (cx.t("Verified results"), number(self.work.results)),
            (cx.t("Credits"), credits(cx, self.work.credit)),
        ])
    }
}

pub(crate) async fn frame(cx: &Context) -> PageResult {
    let (counters, name) = (Counters::read(cx).await?, &cx.site.config.name);
    let link = html! { a href="/" target="_top" { bdi { (name) } } };
    let body = html! { main { h1.brand { (link) } (counters.render(cx)) } };
    let document = layout::document(cx, name, &body);
    Ok(([(CONTENT_SECURITY_POLICY, EMBED_POLICY)], document).into_response())
}

pub(crate) async fn json(cx: &Context) -> PageResult {
    let Counters { machines, volunteers, work } = Counters::read(cx).await?;
    let json = serde_json::json!({
        "machines": machines, "volunteers": volunteers,
        "results": work.results, "credit_micro": work.credit.0,
    });
    let headers = [(CONTENT_TYPE, "application/json"), (ACCESS_CONTROL_ALLOW_ORIGIN, "*")];
    Ok((headers, json.to_string()).into_response())
}
