//! The export for statistics sites, and how removed names and erased hosts reach them.

use std::path::Path;
use std::{fs, io};

use flate2::read::GzDecoder;
use manyhands_coordinator::backup::{backup, restore};
use manyhands_proto::v1;
use manyhands_site::Community;
use manyhands_test_support::messages::success;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::grid::{Grid, manifest};
use crate::visitor::{SAME_ORIGIN, Visitor, with_site};
use crate::worker::Worker;

const DAY_S: u64 = 86_400;

/// Volunteers 1 and 2 have credit, and 3 has none. Each owns the host with the same id.
async fn project() -> (Grid, [Worker; 3]) {
    let grid = Grid::with(with_site).await;
    grid.scientist().await.submit(&manifest("primes", 1)).await;
    let mut hosts = [grid.host().await, grid.host().await, grid.host().await];
    for host in &mut hosts[..2] {
        let replica = host.lease().await;
        assert_eq!(host.report(vec![success(replica, b"x")]).await, []);
    }
    Visitor::anonymous(&grid).wait_for("/counters.json", "\"results\":2").await;
    (grid, hosts)
}

/// Signs in, chooses a name and a team, and lists the host.
async fn publish(grid: &Grid, host: &Worker, team: &str) -> Visitor {
    let visitor = Visitor::signed_in(grid, &host.client).await;
    set_profile(&visitor, "Ada", team).await;
    set_listed(&visitor, host, true).await;
    visitor
}

async fn set_profile(visitor: &Visitor, name: &str, team: &str) {
    assert_eq!(visitor.post("/me", &[("act", "both"), ("name", name), ("team", team)]).await, 303);
}

async fn set_listed(visitor: &Visitor, host: &Worker, is_listed: bool) {
    let fields = [("act", "rename"), ("listed", if is_listed { "on" } else { "" })];
    assert_eq!(visitor.post(&format!("/me/computers/{}", host.host), &fields).await, 303);
}

async fn erase(host: &mut Worker) {
    host.client.work.forget(v1::ForgetRequest {}).await.unwrap();
}

/// Merges the account of `from` into that of `into`.
async fn merge(from: &Visitor, into: &Visitor) {
    let page = into.request("POST", "/me/account", SAME_ORIGIN, "act=recovery").await;
    let code = page[page.find("manyhands://").unwrap()..].split(['<', '"']).next().unwrap();
    let code = code.replace("&amp;", "&");
    assert_eq!(from.post("/me/account", &[("act", "merge"), ("code", &code)]).await, 303);
}

/// A file's response headers and its uncompressed content.
async fn download(grid: &Grid, name: &str) -> (String, String) {
    let site = grid.site.as_ref().unwrap().split('/').nth(2).unwrap();
    let mut stream = TcpStream::connect(site).await.unwrap();
    let request = format!("GET /stats/{name} HTTP/1.0\r\nHost: {site}\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = Vec::new();
    stream.read_to_end(&mut response).await.unwrap();
    let end = response.windows(4).position(|bytes| bytes == b"\r\n\r\n").unwrap();
    let (head, body) = response.split_at(end + 4);
    let head = String::from_utf8(head.to_vec()).unwrap();
    assert!(head.starts_with("HTTP/1.0 200"), "{name}: {head}");
    let text = match head.contains("content-type: application/gzip") {
        true => io::read_to_string(GzDecoder::new(body)),
        false => io::read_to_string(body),
    };
    (head, text.unwrap())
}

async fn table(grid: &Grid, name: &str) -> Value {
    serde_json::from_str(&download(grid, &format!("{name}.json")).await.1).unwrap()
}

async fn column(grid: &Grid, name: &str, field: &str) -> Vec<u64> {
    let rows = table(grid, name).await;
    rows.as_array().unwrap().iter().map(|row| row[field].as_u64().unwrap()).collect()
}

/// The exported ids of `user` or `host`, and the deleted ones.
async fn ids(grid: &Grid, name: &str) -> Value {
    json!([column(grid, name, "id").await, column(grid, &format!("{name}_deleted"), "id").await])
}

/// Stops the coordinator, changes its folder, and starts it again.
async fn restart(grid: Grid, change: impl FnOnce(&Path)) -> Grid {
    let dir = grid.stop().await;
    change(dir.path());
    Grid::in_dir(dir, with_site).await
}

fn execute(dir: &Path, sql: &str) {
    Community::connect(&dir.join("site.db")).unwrap().execute_batch(sql).unwrap();
}

#[tokio::test]
async fn rows_need_credit_and_totals_include_anonymous_volunteers() {
    let (grid, mut hosts) = Box::pin(project()).await;
    set_profile(&Visitor::signed_in(&grid, &hosts[0].client).await, "", "Owls").await;
    publish(&grid, &hosts[2], "Larks").await;
    assert_eq!(column(&grid, "team", "userid").await, [0], "Owls has no named member");
    publish(&grid, &hosts[1], "Owls").await;
    assert_eq!(ids(&grid, "user").await, json!([[2], []]));
    assert_eq!(ids(&grid, "host").await, json!([[2], []]));
    assert_eq!(column(&grid, "team", "userid").await, [2]);
    let seen_at = column(&grid, "host", "rpc_time").await[0];
    assert!(seen_at > 0 && seen_at.is_multiple_of(DAY_S), "{seen_at}");

    let counts = |totals: &Value| {
        json!(["nusers", "nteams", "nhosts"].map(|name| &totals[format!("{name}_total")]))
    };
    let totals = table(&grid, "tables").await;
    assert_eq!(counts(&totals), json!([2, 1, 2]));
    assert_eq!(totals["total_credit"], table(&grid, "team").await[0]["total_credit"]);

    erase(&mut hosts[0]).await;
    let totals = table(&grid, "tables").await;
    assert_eq!(counts(&totals), json!([1, 1, 1]));
    assert_eq!(totals["total_credit"], table(&grid, "user").await[0]["total_credit"]);
    assert_eq!(ids(&grid, "user").await, json!([[2], []]), "volunteer 1 was never exported");
    assert_eq!(ids(&grid, "host").await, json!([[2], []]));
}

#[tokio::test]
async fn erasure_is_exported_in_boinc_format_and_survives_a_restore() {
    let (grid, mut hosts) = Box::pin(project()).await;
    publish(&grid, &hosts[0], "").await;
    let mut expected = Vec::new();
    for (name, field) in [("user", "cpid"), ("host", "host_cpid")] {
        let rows = table(&grid, name).await;
        let cpid = rows[0][field].as_str().unwrap();
        let row = format!("<{name}>\n <id>1</id>\n <{field}>{cpid}</{field}>\n</{name}>");
        expected.push((name, format!("<{name}s_deleted>\n{row}\n</{name}s_deleted>\n")));
    }
    erase(&mut hosts[0]).await;
    // This one was never exported. A restore that lost the tables would list it by backfilling.
    erase(&mut hosts[1]).await;

    let (copy, restored) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    backup(grid.dir(), copy.path()).unwrap();
    restore(copy.path(), restored.path()).unwrap();
    let grid = Grid::in_dir(restored, with_site).await;
    let (_, totals) = download(&grid, "tables.xml").await;
    for (name, xml) in expected {
        let (_, text) = download(&grid, &format!("{name}_deleted.gz")).await;
        assert_eq!(text.split_once('\n').unwrap().1, xml);
        assert_eq!(table(&grid, name).await, json!([]));
        assert!(totals.contains(&format!("<n{name}s_deleted_total>1<")), "{totals}");
    }
}

#[tokio::test]
async fn removed_names_and_unlisted_hosts_are_deleted_until_they_return() {
    let (grid, hosts) = Box::pin(project()).await;
    let operator = Visitor::signed_in(&grid, &grid.operator().await).await;
    publish(&grid, &hosts[1], "").await;
    let (present, deleted) = (json!([[1, 2], []]), json!([[2], [1]]));
    for removal in ["by the volunteer", "by the operator", "of the listing"] {
        let volunteer = publish(&grid, &hosts[0], "Owls").await;
        set_profile(&volunteer, "Grace", "Owls").await;
        assert_eq!(ids(&grid, "user").await, present, "{removal}");
        assert_eq!(ids(&grid, "host").await, present, "{removal}");
        match removal {
            "by the volunteer" => set_profile(&volunteer, "", "Owls").await,
            "by the operator" => assert_eq!(operator.post("/volunteers/1", &[]).await, 303),
            _ => set_listed(&volunteer, &hosts[0], false).await,
        }
        let users = if removal == "of the listing" { &present } else { &deleted };
        assert_eq!(&ids(&grid, "user").await, users, "{removal}");
        assert_eq!(ids(&grid, "host").await, deleted, "{removal}");
    }
}

#[tokio::test]
async fn anonymous_volunteer_can_list_a_host() {
    let (grid, hosts) = Box::pin(project()).await;
    let volunteer = Visitor::signed_in(&grid, &hosts[0].client).await;
    set_listed(&volunteer, &hosts[0], true).await;
    set_profile(&volunteer, "", "Owls").await;
    assert_eq!(ids(&grid, "host").await, json!([[1], []]));
    assert_eq!(table(&grid, "host").await[0].get("userid"), None);
}

#[tokio::test]
async fn merged_account_is_deleted_and_its_host_stays() {
    let (grid, mut hosts) = Box::pin(project()).await;
    let into = publish(&grid, &hosts[1], "").await;
    set_profile(&into, "", "").await;
    merge(&publish(&grid, &hosts[0], "").await, &into).await;
    assert_eq!(ids(&grid, "user").await, json!([[2], [1]]), "the name moves to volunteer 2");
    assert_eq!(ids(&grid, "host").await, json!([[1], [2]]));
    assert_eq!(column(&grid, "host", "userid").await, [2]);

    erase(&mut hosts[0]).await;
    assert_eq!(ids(&grid, "user").await, json!([[2], [1]]), "the account has another host");
    assert_eq!(ids(&grid, "host").await, json!([[], [1, 2]]));
}

/// Putting the earlier `site.db` back leaves what a crash before the site's write would.
#[tokio::test]
async fn erasure_that_only_the_engine_committed_is_exported() {
    let (grid, mut hosts) = Box::pin(project()).await;
    publish(&grid, &hosts[0], "").await;
    publish(&grid, &hosts[1], "").await;
    let saved = tempfile::tempdir().unwrap();
    let saved = saved.path().join("site.db");
    execute(grid.dir(), &format!("vacuum into '{}'", saved.display()));
    erase(&mut hosts[0]).await;
    let grid = restart(grid, |dir| {
        for name in ["site.db", "site.db-wal", "site.db-shm"] {
            manyhands_os::disk::remove(&dir.join(name)).unwrap();
        }
        fs::copy(&saved, dir.join("site.db")).unwrap();
    });
    let grid = grid.await;
    assert_eq!(ids(&grid, "user").await, json!([[2], [1]]));
    assert_eq!(ids(&grid, "host").await, json!([[2], [1]]));
}

#[tokio::test]
async fn erasures_and_merges_of_earlier_releases_are_exported_for_60_days() {
    let (mut grid, mut hosts) = Box::pin(project()).await;
    let into = publish(&grid, &hosts[1], "").await;
    merge(&publish(&grid, &hosts[2], "").await, &into).await;
    publish(&grid, &hosts[0], "").await;
    erase(&mut hosts[0]).await;
    let downgrade = "drop table deletion; drop table deletion_backfill; drop table subscription;
                     pragma user_version = 2";
    let age = |days: u64| format!("update deletion set at = at - {}", days * DAY_S * 1_000);
    for (sql, deleted_users, deleted_hosts) in [
        (downgrade.to_owned(), vec![1, 3], vec![1]),
        (age(59), vec![1, 3], vec![1]),
        (age(2), vec![], vec![]),
    ] {
        grid = restart(grid, |dir| execute(dir, &sql)).await;
        assert_eq!(ids(&grid, "user").await, json!([[2], deleted_users]), "{sql}");
        assert_eq!(ids(&grid, "host").await, json!([[2], deleted_hosts]), "{sql}");
    }
}

#[tokio::test]
async fn name_form_mentions_the_export() {
    let grid = Grid::with(with_site).await;
    let page = Visitor::signed_in(&grid, &grid.host().await.client).await.get("/me").await;
    assert!(
        page.contains("exported to statistics sites") && !page.contains("everywhere"),
        "{page}"
    );
}

#[tokio::test]
async fn index_links_every_file_and_each_has_a_modification_time() {
    let grid = Grid::with(with_site).await;
    let page = Visitor::anonymous(&grid).get("/stats/").await;
    let lists = ["user", "team", "host", "user_deleted", "host_deleted"];
    let lists = lists.iter().flat_map(|name| [format!("{name}.gz"), format!("{name}.json")]);
    for name in lists.chain(["tables.xml", "tables.json"].map(String::from)) {
        assert!(page.contains(&format!("href=\"/stats/{name}\"")), "{name}: {page}");
        let (head, _) = download(&grid, &name).await;
        assert!(head.contains("last-modified: "), "{name}: {head}");
    }
    let (head, totals) = download(&grid, "tables.json").await;
    let modified = head.lines().find_map(|line| line.strip_prefix("last-modified: ")).unwrap();
    let modified = jiff::fmt::rfc2822::parse(modified).unwrap().timestamp().as_second();
    assert_eq!(serde_json::from_str::<Value>(&totals).unwrap()["update_time"], modified);
    assert_eq!(Visitor::anonymous(&grid).status("/stats/tables.gz").await, 404);
}
