//! The health and Prometheus metrics endpoints.

use std::collections::BTreeSet;

use manyhands_test_support::messages::success;

use crate::grid::{Grid, get, manifest};

#[tokio::test]
async fn metrics_report_counters_and_gauges() {
    let grid = Grid::with(|config| config.monitor = "127.0.0.1:0".parse().ok()).await;
    let monitor = grid.monitor.unwrap();
    assert!(get(monitor, "/live").await.starts_with("HTTP/1.1 200"));
    assert!(get(monitor, "/ready").await.ends_with("ready\n"));
    grid.scientist().await.submit(&manifest("watched", 3)).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);

    let page = get(monitor, "/metrics").await;
    for line in [
        "manyhands_hosts_connected 1",
        "manyhands_jobs_open 1",
        "manyhands_units{state=\"waiting\"} 2",
        "manyhands_units{state=\"begun\"} 1",
        "manyhands_leases_total 1",
        "manyhands_reports_total{outcome=\"accepted\"} 1",
        "manyhands_calls_total{method=\"manyhands.v1.Jobs/Submit\",code=\"Ok\"} 1",
        "# TYPE manyhands_build_info gauge",
        "# TYPE manyhands_leases_total counter",
    ] {
        assert!(page.lines().any(|it| it == line), "{line} is not in {page}");
    }
    assert!(!page.contains("watched"), "metrics must not reveal job names");
    assert!(get(monitor, "/other").await.starts_with("HTTP/1.1 404"));
}

/// The metric names that occur in `text`.
fn names(text: &str) -> BTreeSet<&str> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    text.split(|c| !is_part(c)).filter(|name| name.starts_with("manyhands_")).collect()
}

#[tokio::test]
async fn dashboard_and_alerts_use_only_exported_metrics() {
    let grid = Grid::with(|config| config.monitor = "127.0.0.1:0".parse().ok()).await;
    grid.scientist().await.submit(&manifest("watched", 1)).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);
    let page = get(grid.monitor.unwrap(), "/metrics").await;
    let exported = names(&page);
    let used = [
        include_str!("../../../deploy/monitoring/alerts.yml"),
        include_str!("../../../deploy/monitoring/grafana.json"),
    ];
    let used: BTreeSet<&str> = used.into_iter().flat_map(names).collect();
    assert!(used.len() > 9, "{used:?}");
    assert_eq!(used.difference(&exported).collect::<Vec<_>>(), [] as [&&str; 0]);
}
