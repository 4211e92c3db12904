//! Notices reach a webhook, also across a crash, and only where the operator allows them.

use std::cell::RefCell;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;

use serde_json::{Value, json};

use crate::grid::Grid;

struct Webhook {
    listener: TcpListener,
    url: String,
}

impl Webhook {
    /// Also starts a grid that may use the webhook.
    fn with_grid(storage: &str, settings: &str) -> (Self, Grid) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("http://{}/lab", listener.local_addr().unwrap());
        let config = format!("{storage}\n[notices]\nwebhooks = [{url:?}]\n{settings}");
        (Self { listener, url }, Grid::start_with(&config))
    }

    /// Answers the next request with `status`, and returns its text.
    fn answer(&self, grid: &Grid, status: u16) -> String {
        let accepted = RefCell::new(None);
        grid.wait_until(|_| {
            *accepted.borrow_mut() = self.listener.accept().ok();
            accepted.borrow().is_some()
        });
        let (stream, _) = accepted.take().unwrap();
        stream.set_nonblocking(false).unwrap();
        let mut reader = BufReader::new(&stream);
        let head = (&mut reader).lines().map(Result::unwrap).take_while(|it| !it.is_empty());
        let lengths = head.filter_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; lengths.last().unwrap()];
        reader.read_exact(&mut body).unwrap();
        write!(&stream, "HTTP/1.1 {status} X\r\nContent-Length: 0\r\n\r\n").unwrap();
        serde_json::from_slice::<Value>(&body).unwrap()["text"].as_str().unwrap().to_owned()
    }
}

fn destinations(grid: &Grid) -> Value {
    grid.json(&["notify", "1", "--json"])
}

#[test]
fn notices_are_retried_after_a_crash_on_sqlite() {
    notices_are_retried_after_a_crash("");
}

/// Also runs on PostgreSQL.
pub(crate) fn notices_are_retried_after_a_crash(storage: &str) {
    let (webhook, mut grid) = Webhook::with_grid(storage, "stall = '1 s'\ninterval = '1 s'");
    let job_file = grid.mersenne(13).display().to_string();
    grid.ok(&["submit", &job_file, "--notify", &webhook.url]);
    let stalled = webhook.answer(&grid, 200);
    assert!(stalled.starts_with("Job 1 (mersenne 13) has stalled: 0 of 1"), "{stalled}");

    grid.add_worker("ada", "ada", "");
    let refused = webhook.answer(&grid, 503);
    assert!(refused.contains("has finished: 1 of 1 units done"), "{refused}");
    grid.wait_until(|grid| destinations(grid)[0]["error"].is_string());
    grid.crash_coordinator();
    assert_eq!(webhook.answer(&grid, 200), refused);
    grid.wait_until(|grid| destinations(grid) == json!([]));
}

#[test]
fn notice_of_a_confidential_job_has_only_its_number() {
    let (webhook, grid) = Webhook::with_grid("", "");
    grid.invite(&["--group", "lab"]);
    grid.submit(&grid.dice(1, "confidential = true\nhosts = 'lab'"));
    grid.ok(&["notify", "1", &webhook.url]);
    grid.ok(&["cancel", "1"]);
    assert_eq!(webhook.answer(&grid, 200), "There is news about job 1: run `manyhands jobs 1`");
}

#[test]
fn no_destination_is_allowed_by_default() {
    let grid = Grid::start();
    grid.submit(&grid.dice(1, ""));
    let webhook = format!("http://127.0.0.1:{}/", grid.port());
    for (destination, setting) in [(&*webhook, "notices.webhooks"), ("a@b.test", "notices.email")] {
        let output = grid.run(&["notify", "1", destination]);
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && message.contains(setting), "{message}");
    }
    assert_eq!(destinations(&grid), json!([]));
}
