//! The operator's privacy notice.

use maud::html;

use crate::content::PRIVACY;
use crate::{Context, PageResult, layout, markdown};

pub(crate) async fn page(cx: &Context) -> PageResult {
    let text = cx.site.content.text(PRIVACY, &cx.language.code).ok_or_else(|| cx.not_found())?;
    let (title, notice) = (cx.t("Privacy notice"), markdown::render(&text));
    let content =
        html! { section.about { @if !notice.0.contains("<h1>") { h1 { (title) } } (notice) } };
    Ok(layout::page(cx, title, &content))
}
