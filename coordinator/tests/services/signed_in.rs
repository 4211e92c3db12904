//! The website for signed-in users: permissions, and the handling of user-supplied names.

use std::collections::BTreeSet;
use std::fs;

use manyhands_coordinator::backup::{backup, restore};
use manyhands_core::base::key::Key;
use manyhands_core::job::manifest::{Axis, Draft, Manifest, Values};
use manyhands_proto::v1;
use manyhands_test_support::messages::{enrolment, inline_output, with_outputs};

use crate::grid::{Client, Grid, draft, fresh_identity, manifest};
use crate::visitor::{Visitor, status, with_site};
use crate::worker::Worker;

/// A grid in which two volunteers have computed one unit. Every name is the same string, truncated
/// where there is a length limit.
struct Project {
    grid: Grid,
    scientist: Client,
    hosts: [Worker; 2],
}

impl Project {
    async fn with_name(name: &str) -> Self {
        let (grid, short) =
            (Grid::with(with_site).await, name.chars().take(40).collect::<String>());
        let (token, mut scientist) =
            (grid.token(v1::Role::Scientist, "").await, Client::new(&grid, fresh_identity()).await);
        scientist.jobs.join(v1::JoinRequest { token, name: short.clone() }).await.unwrap();
        let axes = vec![Axis { name: "n".to_owned(), values: Values::List(vec![name.to_owned()]) }];
        let draft = Draft {
            description: name.to_owned(),
            outputs: vec![short.clone()],
            axes,
            ..draft(&short, 1)
        };
        scientist.submit(&Manifest::new(draft).unwrap()).await;
        let mut hosts = [grid.host().await, grid.host().await];
        for host in &mut hosts {
            let output = inline_output(&short, name.as_bytes());
            let replica = host.lease().await;
            assert_eq!(host.report(vec![with_outputs(replica, vec![output])]).await, []);
            host.client.work.enrol(enrolment(&short, "")).await.unwrap();
        }
        grid.token(v1::Role::Host, &short).await;
        Visitor::anonymous(&grid).wait_for("/counters.json", "\"results\":2").await;
        Self { grid, scientist, hosts }
    }

    /// A volunteer, the scientist and the operator.
    async fn visitors(&self) -> [Visitor; 3] {
        let Self { grid, scientist, hosts } = self;
        let operator = Visitor::signed_in(grid, &grid.operator().await).await;
        [
            Visitor::signed_in(grid, &hosts[0].client).await,
            Visitor::signed_in(grid, scientist).await,
            operator,
        ]
    }
}

/// Fetches every page and download that is reachable by links.
async fn crawl(visitor: &Visitor) -> Vec<(String, String)> {
    let (mut seen, mut next, mut pages) = (BTreeSet::new(), vec!["/".to_owned()], Vec::new());
    while let Some(path) = next.pop() {
        let page = visitor.get(&path).await;
        assert_eq!(status(&page), 200, "{path}: {page}");
        let links = page
            .split("href=\"")
            .skip(1)
            .filter_map(|rest| Some(rest.split_once('"')?.0.replace("&amp;", "&")));
        next.extend(links.filter(|link| link.starts_with('/') && seen.insert(link.clone())));
        pages.push((path, page));
    }
    pages
}

#[tokio::test]
async fn names_are_escaped_on_every_page_and_download() {
    for name in ["\"><script>", "=1+1", &"ش".repeat(200)] {
        let project = Project::with_name(name).await;
        let visitors = project.visitors().await;
        assert_eq!(
            visitors[0].post("/me", &[("act", "both"), ("name", name), ("team", name)]).await,
            303
        );
        assert_eq!(visitors[1].post("/jobs/1", &[("act", "cite"), ("title", name)]).await, 303);
        let (escaped, mut matches) = (maud::html! { (name) }.into_string(), BTreeSet::new());
        for visitor in &visitors {
            for (path, page) in crawl(visitor).await {
                let (head, body) = page.split_once("\r\n\r\n").unwrap();
                assert!(
                    head.is_ascii() && !head.contains(name) && head.contains("default-src 'none'"),
                    "{path}: {head}"
                );
                assert!(
                    head.contains("disposition: attachment") || !body.contains("<script>"),
                    "{path}: {page}"
                );
                assert!(!body.contains(",=1+1"), "{path}: {page}");
                matches.extend(body.contains(&escaped).then_some(path));
            }
        }
        for path in [
            "/",
            "/me",
            "/me/certificate",
            "/volunteers",
            "/volunteers/1",
            "/teams",
            "/jobs/1",
            "/jobs/1/units/0",
        ] {
            assert!(matches.contains(path), "{name} is not on {path}");
        }
        assert!(visitors[1].get("/jobs/1/units/0/0").await.ends_with(&format!("\r\n\r\n{name}")));
        assert_eq!(visitors[0].post("/me", &[("team", &"a".repeat(201))]).await, 422);
    }
}

#[tokio::test]
async fn removed_volunteer_name_disappears_from_pages_and_database() {
    let mut project = Project::with_name("primes").await;
    let ([volunteer, _, operator], anonymous) =
        (project.visitors().await, Visitor::anonymous(&project.grid));
    assert_eq!(anonymous.get("/volunteers").await.matches("Anonymous").count(), 2);
    for removal in ["by the volunteer", "by the operator", "by leaving"] {
        assert_eq!(anonymous.status("/volunteers/1").await, 404);
        volunteer.post("/me", &[("act", "both"), ("name", "Lovelace")]).await;
        assert!(anonymous.get("/volunteers/1").await.contains("Lovelace"));
        let results = anonymous.get("/volunteers?name=love").await;
        assert!(results.contains("Lovelace") && !results.contains("Anonymous"), "{results}");
        match removal {
            "by the volunteer" => assert_eq!(volunteer.post("/me", &[("act", "both")]).await, 303),
            "by the operator" => assert_eq!(operator.post("/volunteers/1", &[]).await, 303),
            _ => drop(project.hosts[0].client.work.forget(v1::ForgetRequest {}).await.unwrap()),
        }
        assert!(
            crawl(&operator).await.iter().all(|(_, page)| !page.contains("Lovelace")),
            "{removal}"
        );
        for file in ["site.db", "site.db-wal"] {
            let bytes = fs::read(project.grid.dir().join(file)).unwrap();
            assert!(!String::from_utf8_lossy(&bytes).contains("Lovelace"), "{removal}: {file}");
        }
    }
    assert_eq!(volunteer.status("/me").await, 403);
}

#[tokio::test]
async fn results_are_private_until_published() {
    let project = Project::with_name("primes").await;
    let ([volunteer, owner, operator], grid) = (project.visitors().await, &project.grid);
    let others = [
        Visitor::anonymous(grid),
        volunteer,
        Visitor::signed_in(grid, &grid.scientist().await).await,
    ];
    for (action, expected) in
        [("cite", 403), ("publish", 200), ("withdraw", 403), ("publish", 200), ("delete", 404)]
    {
        for other in &others {
            assert_eq!(other.post("/jobs/1", &[("act", action)]).await, 403, "{action}");
        }
        assert_eq!(operator.post("/jobs/1", &[("act", "publish")]).await, 403);
        assert_eq!(owner.post("/jobs/1", &[("act", action)]).await, 303, "{action}");
        for other in &others {
            for path in ["results.zip", "results.csv", "units/0", "units/0/0"] {
                assert_eq!(
                    other.status(&format!("/jobs/1/{path}")).await,
                    expected,
                    "{action}: {path}"
                );
            }
            assert_eq!(other.get("/jobs/1").await.contains("<samp"), expected == 200, "{action}");
        }
    }
}

#[tokio::test]
async fn cited_paper_is_announced_to_contributors_and_backed_up() {
    let mut project = Project::with_name("primes").await;
    let [volunteer, scientist, _] = project.visitors().await;
    scientist
        .post("/jobs/1", &[("act", "cite"), ("title", "On primes"), ("address", "10.1000/182")])
        .await;
    while project.hosts[0].notices().await != ["Your work was used in: On primes"] {}
    assert_eq!(project.grid.host().await.notices().await, [""; 0]);
    let page = volunteer.get("/me").await;
    assert!(
        page.contains("https://doi.org/10.1000/182") && page.contains("Contributed to a paper"),
        "{page}"
    );

    let news = project.grid.dir().join("site/news");
    fs::create_dir(&news).unwrap();
    fs::write(news.join("2020-01-01 We begin.md"), "").unwrap();
    let [backup_dir, restored] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    backup(project.grid.dir(), backup_dir.path()).unwrap();
    restore(backup_dir.path(), restored.path()).unwrap();
    let restored_grid = Grid::in_dir(restored, with_site).await;
    let page = Visitor::anonymous(&restored_grid).get("/").await;
    assert!(page.contains("On primes") && page.contains("We begin"), "{page}");
}

#[tokio::test]
async fn role_change_applies_to_next_request() {
    let grid = Grid::with(with_site).await;
    let (client, _host) = (grid.scientist().await, grid.host().await);
    let (helper, operator) = (
        Visitor::signed_in(&grid, &client).await,
        Visitor::signed_in(&grid, &grid.operator().await).await,
    );
    let profile = format!("/operate/scientists/{}", Key(*client.identity.public_key().as_bytes()));
    let pages: Vec<String> = crawl(&operator)
        .await
        .into_iter()
        .map(|(path, _)| path)
        .filter(|it| it.starts_with("/operate"))
        .collect();
    assert_eq!(pages.len(), 10);
    let actions = [
        ("/operate", "pause"),
        ("/operate/hosts/1", "revoke"),
        ("/operate/hosts/1", "pardon"),
        (&profile, "allot"),
        ("/teams", ""),
        ("/volunteers/1", ""),
    ];
    for (rank, get_code, post_code) in [("0", 403, 403), ("1", 200, 403), ("2", 200, 303)] {
        assert_eq!(operator.post(&profile, &[("act", "appoint"), ("rank", rank)]).await, 303);
        for path in &pages {
            assert_eq!(
                [helper.status(path).await, Visitor::anonymous(&grid).status(path).await],
                [get_code, 403],
                "{rank}: {path}"
            );
        }
        assert_eq!(
            helper.get("/operate").await.contains("Pause for maintenance"),
            post_code == 303
        );
        for (path, action) in actions {
            let fields =
                [("act", action), ("reason", "a test"), ("share", "3"), ("stored", "5 GiB")];
            assert_eq!(helper.post(path, &fields).await, post_code, "{rank}: {action}");
        }
        assert_eq!(helper.post(&profile, &[("act", "appoint"), ("rank", "3")]).await, 403);
    }
    assert!(
        helper.get("/operate").await.contains("Paused")
            && helper.get(&profile).await.contains("value=\"5 GiB\"")
    );
    assert!(operator.get("/operate/log").await.contains("host 1"));
    assert_eq!(operator.post(&profile, &[("act", "revoke")]).await, 303);
    assert_eq!([helper.status("/submit").await, helper.status("/ledger.jsonl").await], [403; 2]);
    assert_eq!(
        [operator.post("/logout", &[]).await, operator.status("/operate").await],
        [303, 403]
    );
}

#[tokio::test]
async fn cross_site_requests_are_rejected() {
    let grid = Grid::with(with_site).await;
    let mut scientist = grid.scientist().await;
    scientist.submit(&manifest("primes", 3)).await;
    let visitor = Visitor::signed_in(&grid, &scientist).await;
    for headers in [
        "",
        "Sec-Fetch-Site: cross-site\r\n",
        "Sec-Fetch-Site: same-site\r\n",
        "Origin: http://127.0.0.1:1\r\n",
        "Origin: null\r\n",
    ] {
        assert_eq!(
            status(&visitor.request("POST", "/jobs/1", headers, "act=cancel").await),
            403,
            "{headers}"
        );
    }
    visitor.get("/jobs/1?act=cancel").await;
    assert_eq!(scientist.job(1).await.state(), v1::JobState::Open);
    let origin = format!("Origin: {}\r\n", grid.site.as_ref().unwrap().trim_end_matches('/'));
    assert_eq!(status(&visitor.request("POST", "/jobs/1", &origin, "act=cancel").await), 303);
    assert_eq!(scientist.finished(1).await.state(), v1::JobState::Cancelled);
}

#[tokio::test]
async fn job_can_be_held_and_released_on_its_page() {
    let grid = Grid::with(with_site).await;
    let mut scientist = grid.scientist().await;
    scientist.submit(&manifest("primes", 3)).await;
    let visitor = Visitor::signed_in(&grid, &scientist).await;
    let origin = format!("Origin: {}\r\n", grid.site.as_ref().unwrap().trim_end_matches('/'));
    for (action, is_held) in [("act=hold", true), ("act=release", false)] {
        assert_eq!(status(&visitor.request("POST", "/jobs/1", &origin, action).await), 303);
        assert_eq!(scientist.job(1).await.held, is_held);
        assert_eq!(visitor.get("/jobs").await.contains("on hold"), is_held);
        assert_eq!(visitor.get("/jobs/1").await.contains("Release the job"), is_held);
    }
}
