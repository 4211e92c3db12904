//! Renders the operator's Markdown. Embedded HTML is escaped, and links are restricted to relative,
//! HTTP and mail URLs.

use maud::{Markup, PreEscaped};
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, html};

pub(crate) fn render(text: &str) -> Markup {
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_SMART_PUNCTUATION;
    let events = Parser::new_ext(text, options).map(sanitise);
    let mut out = String::new();
    html::push_html(&mut out, events);
    PreEscaped(out)
}

fn sanitise(event: Event<'_>) -> Event<'_> {
    match event {
        Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
        Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
            Event::Start(Tag::Link { link_type, dest_url: safe_url(dest_url), title, id })
        }
        Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
            Event::Start(Tag::Image { link_type, dest_url: safe_url(dest_url), title, id })
        }
        other => other,
    }
}

/// Replaces a URL whose scheme could run code.
fn safe_url(address: CowStr<'_>) -> CowStr<'_> {
    let scheme = address.split(['/', '?', '#']).next().and_then(|start| start.split_once(':'));
    let is_safe = |(scheme, _): (&str, &str)| {
        ["http", "https", "mailto"].iter().any(|safe| scheme.eq_ignore_ascii_case(safe))
    };
    if scheme.is_none_or(is_safe) { address } else { "#".into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_is_escaped_and_script_urls_are_removed() {
        let to_html = |text: &str| render(text).into_string();
        assert_eq!(to_html("# Why\n\n*We* count."), "<h1>Why</h1>\n<p><em>We</em> count.</p>\n");
        assert!(!to_html("<script>alert(1)</script>").contains("<script"));
        assert!(!to_html("a <img src=x onerror=alert(1)> b").contains("<img"));
        for address in
            ["javascript:alert(1)", "JavaScript:alert(1)", "data:text/html,x", " vbscript:x"]
        {
            let link = to_html(&format!("[a](<{address}>) ![b](<{address}>)"));
            assert!(!link.to_lowercase().contains("script:") && !link.contains("data:"), "{link}");
        }
        let link = to_html("[a](https://example.org/x?a=b:c)");
        assert!(link.contains("href=\"https://example.org/x?a=b:c\""));
        assert!(to_html("![a](files/map.png)").contains("src=\"files/map.png\""));
    }
}
