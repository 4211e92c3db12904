//! The public pages of the website.

use std::fs;
use std::net::SocketAddr;

use manyhands_coordinator::SiteConfig;

use crate::grid::{Grid, get, manifest};

/// Starts a grid with a website, and returns the site's address.
async fn grid_with_site(name: &str) -> (Grid, SocketAddr) {
    let grid = Grid::with(|config| {
        let site = SiteConfig::on("127.0.0.1:0".parse().unwrap());
        config.site = Some(SiteConfig { name: name.to_owned(), ..site });
    });
    let grid = grid.await;
    let site = grid.site.clone().unwrap();
    let address = site.strip_prefix("http://").unwrap().trim_end_matches('/').parse().unwrap();
    (grid, address)
}

/// Job and project names must not be able to inject HTML.
#[tokio::test]
async fn names_are_escaped_on_every_page() {
    let evil = "<script>alert(1)</script>\"'=1+1";
    let (grid, site) = grid_with_site(evil).await;
    let job = grid.scientist().await.submit(&manifest(evil, 3)).await.job;
    let news = grid.dir().join("site/news");
    fs::create_dir_all(&news).unwrap();
    fs::write(news.join("2026-12-23 <b>bold<.md"), "<script>alert(2)</script>").unwrap();
    let job = format!("/jobs/{job}");
    for path in ["/", "/join", "/jobs", &job, "/news", "/news.xml", "/none", "/jobs/x"] {
        let page = get(site, path).await;
        assert!(page.contains("&lt;script&gt;alert(1)"), "{path}: {page}");
        assert!(!page.contains("<script>") && !page.contains("<b>"), "{path}: {page}");
        let head = page.to_lowercase();
        assert!(head.contains("content-security-policy: default-src 'none'"), "{path}: {page}");
        assert!(head.contains("x-content-type-options: nosniff"), "{path}: {page}");
    }
    assert!(get(site, "/none").await.starts_with("HTTP/1.1 404"));
    assert!(get(site, "/jobs").await.contains("0 of 3 units"));
}

#[tokio::test]
async fn operator_can_customise_pages_and_images() {
    let (grid, site) = grid_with_site("Primes").await;
    let folder = grid.dir().join("site");
    assert!(get(site, "/").await.contains("Lend your computer"));
    fs::write(folder.join("about.md"), "# Why primes?\n\n![A map](files/map.png)").unwrap();
    fs::write(folder.join("map.png"), "a picture").unwrap();
    fs::write(folder.join("notes.txt"), "a secret").unwrap();
    let page = get(site, "/").await;
    assert!(
        page.contains("<h1>Why primes?</h1>") && page.contains("src=\"files/map.png\""),
        "{page}"
    );
    let picture = get(site, "/files/map.png").await;
    assert!(picture.contains("image/png") && picture.ends_with("a picture"), "{picture}");
    for path in
        ["/files/notes.txt", "/files/..%2fcoordinator.key", "/files/%2e%2e", "/files/none.png"]
    {
        let response = get(site, path).await;
        assert!(
            response.starts_with("HTTP/1.1 404") && !response.contains("secret"),
            "{path}: {response}"
        );
    }
    // Enrolment is open, so the page shows the invite.
    assert!(get(site, "/join").await.contains(&grid.invite.to_string().replace('&', "&amp;")));
}

#[tokio::test]
async fn only_counters_can_be_embedded_by_other_sites() {
    let (_grid, site) = grid_with_site("Primes").await;
    assert!(get(site, "/counters.json").await.contains("access-control-allow-origin: *"));
    let (counters, home) = (get(site, "/counters?lang=de").await, get(site, "/").await);
    assert!(
        counters.contains("Freiwillige") && !counters.contains("frame-ancestors"),
        "{counters}"
    );
    assert!(home.contains("frame-ancestors 'none'") && !home.contains("access-control"), "{home}");
}

#[tokio::test]
async fn request_flood_is_rate_limited() {
    let (_grid, site) = grid_with_site("Primes").await;
    for _ in 0..20_000 {
        if get(site, "/robots.txt").await.starts_with("HTTP/1.1 429") {
            return;
        }
    }
    panic!("no request was rate limited");
}
