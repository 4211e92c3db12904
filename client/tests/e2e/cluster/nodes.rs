//! Three coordinators on one database and one bucket, behind HAProxy.

use std::fmt::Write as _;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;
use std::time::Instant;

use manyhands_test_support::servers::{new_bucket, psql};
use nix::sys::signal::{Signal, kill};

use crate::grid::Grid;
use crate::process::{Environment, Process, TIMEOUT};

pub(super) const NODES: usize = 3;

/// The load balancer labels connections to this address as coming from `PUBLIC_CLIENT`. No traffic
/// is sent to that client address.
pub(super) const PUBLIC_FRONT: &str = "127.0.0.8";
pub(super) const PUBLIC_CLIENT: Ipv4Addr = Ipv4Addr::new(93, 184, 216, 7);

/// The load balancer's own address.
const BALANCER: &str = "127.0.0.9";

/// [`Grid`] finds the operator's key in the first folder.
const NAMES: [&str; NODES] = ["coordinator", "second", "third"];

pub(super) struct Cluster {
    pub(super) grid: Grid,
    pub(super) database: String,
    pub(super) bucket: String,
    pub(super) ports: [u16; NODES],
    nodes: [Option<Process>; NODES],
    environment: Environment,
    _balancer: Process,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Leader {
    pub(super) epoch: u64,
    pub(super) node: usize,
}

impl Cluster {
    pub(super) fn start(database: &str, log_filter: &str) -> Self {
        Self::start_with(database, vec![("MANYHANDS_LOG", log_filter.into())], "")
    }

    pub(super) fn start_with(database: &str, environment: Environment, settings: &str) -> Self {
        let bucket = new_bucket();
        let listeners = [(); NODES + 1].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [front, ports @ ..] = listeners.map(|it| it.local_addr().unwrap().port());
        let grid = Grid::stopped(&format!(
            "public = '127.0.0.1:{front}'\nopen_enrolment = true\n\
             load_balancers = ['{BALANCER}/32']\n\
             database = '{database}'\nblobs.bucket = '{bucket}'\n{settings}"
        ));
        let mut config = format!(
            "listen grid\n mode tcp\n bind 127.0.0.1:{front}\n source {BALANCER}\n retries 9\n\
             option redispatch 1\n timeout connect 1s\n timeout client 2m\n timeout server 2m\n\
             bind {PUBLIC_FRONT}:{front}\n\
             tcp-request connection set-src ipv4({PUBLIC_CLIENT}) if {{ dst {PUBLIC_FRONT} }}\n"
        );
        for port in ports {
            writeln!(config, " server node{port} 127.0.0.1:{port} send-proxy-v2").unwrap();
        }
        fs::write(grid.path("haproxy.cfg"), config).unwrap();
        let mut haproxy = Command::new("haproxy");
        haproxy.args(["-db", "-f", &grid.text("haproxy.cfg")]);
        let (database, nodes) = (database.to_owned(), Default::default());
        let mut cluster = Self {
            grid,
            database,
            bucket,
            ports,
            nodes,
            environment,
            _balancer: Process::spawn(haproxy),
        };
        for node in 0..NODES {
            cluster.start_node(node);
        }
        cluster.grid.join_as_scientist();
        cluster
    }

    /// Starts a coordinator. All but the first get an empty folder and the key, like a new
    /// container.
    pub(super) fn start_node(&mut self, node: usize) {
        let (grid, name) = (&self.grid, NAMES[node]);
        if node > 0 {
            manyhands_os::disk::remove(&grid.path(name)).unwrap();
            fs::create_dir(grid.path(name)).unwrap();
            let key = |name: &str| grid.path(name).join("coordinator.key");
            fs::copy(key(NAMES[0]), key(name)).unwrap();
        }
        let (config, listen) =
            (grid.text("coordinator.toml"), format!("127.0.0.1:{}", self.ports[node]));
        let args =
            ["coordinator", "--config", &config, "--data", &grid.text(name), "--listen", &listen];
        let environment = self.environment.clone();
        let process = Process::logging(&args, environment, &grid.path(&format!("{name}.log")));
        process.wait_for(|line| line.starts_with("manyhands://"));
        self.nodes[node] = Some(process);
    }

    pub(super) fn terminate(&mut self, node: usize) {
        assert_eq!(self.nodes[node].take().unwrap().terminate(), Some(0));
    }

    pub(super) fn kill(&mut self, node: usize) {
        self.nodes[node].take().unwrap().kill();
    }

    pub(super) fn signal(&self, node: usize, signal: Signal) {
        kill(self.nodes[node].as_ref().unwrap().id(), signal).unwrap();
    }

    pub(super) fn leader(&self) -> Leader {
        self.leader_after(0)
    }

    /// Waits for a leader of a later epoch that has raised the fence.
    pub(super) fn leader_after(&self, epoch: u64) -> Leader {
        let sql = format!(
            "select epoch, address from leader join fence using (epoch)
             where epoch > {epoch} and expires_at > now()"
        );
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some((epoch, address)) = psql(&self.database, &sql).split_once('|') {
                let node = self.ports.iter().position(|it| address == format!("127.0.0.1:{it}"));
                return Leader { epoch: epoch.parse().unwrap(), node: node.unwrap() };
            }
            assert!(Instant::now() < deadline, "no leader was elected");
            std::thread::sleep(std::time::Duration::from_millis(100));
        }
    }

    pub(super) fn logs(&self) -> String {
        let log = |name| fs::read_to_string(self.grid.path(&format!("{name}.log")));
        NAMES.map(|name| format!("-- {name}\n{}", log(name).unwrap_or_default())).concat()
    }
}

impl Drop for Cluster {
    #[expect(clippy::print_stderr, reason = "explains a failure")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            let logs = self.logs();
            let is_notable =
                |line: &&str| ["-- ", "WARN", "ERROR", "lead"].iter().any(|it| line.contains(it));
            logs.lines().filter(is_notable).for_each(|line| eprintln!("{line}"));
        }
    }
}
