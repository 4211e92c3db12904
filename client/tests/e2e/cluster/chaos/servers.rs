//! A PostgreSQL primary and its synchronous standby, which a test may break. Server 0 is reached
//! through PgBouncer.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;

use manyhands_test_support::servers::{psql, variable};
use tempfile::TempDir;

use crate::cluster::relay::Valve;
use crate::process::{Process, stderr};

pub(in crate::cluster) struct Servers {
    pub(super) primary: usize,
    /// The relay in front of each server.
    pub(super) valves: [Valve; 2],
    /// The ports of the two servers and of PgBouncer.
    ports: [u16; 3],
    _pooler: Process,
    dir: TempDir,
}

impl Servers {
    pub(in crate::cluster) fn start() -> Self {
        let listeners = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let ports = listeners.map(|it| it.local_addr().unwrap().port());
        let dir = tempfile::tempdir().unwrap();
        if nix::unistd::geteuid().is_root() {
            assert!(
                Command::new("chown").arg("postgres").arg(dir.path()).status().unwrap().success()
            );
        }
        let database = format!("host=127.0.0.1 port={} dbname=grid user=grid", ports[0]);
        let pooler = format!(
            "[databases]\ngrid = {database}\nshared = {database} pool_mode=transaction\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {}\nunix_socket_dir =\n\
             auth_type = any\ndefault_pool_size = 90\nserver_login_retry = 1\nlogfile = pooler.log",
            ports[2]
        );
        fs::write(dir.path().join("pooler.ini"), pooler).unwrap();
        let mut pooler = as_owner(dir.path(), "pgbouncer");
        pooler.args(["--quiet", "pooler.ini"]);
        let valves = [ports[2], ports[1]].map(|port| Valve::new(format!("127.0.0.1:{port}")));
        let servers = Self { primary: 0, valves, ports, _pooler: Process::spawn(pooler), dir };
        servers.run("initdb", "-D 0 -U admin -E UTF8 --no-sync --auth trust");
        servers.start_server(0);
        servers.sql("create role grid login");
        servers.sql("create database grid owner grid");
        servers.run(
            "pg_basebackup",
            &format!("-D 1 -h 127.0.0.1 -p {} -U admin -c fast -N", ports[0]),
        );
        servers.start_server(1);
        servers.require_standby();
        assert!(TcpStream::connect(("127.0.0.1", ports[2])).is_ok(), "PgBouncer does not listen");
        servers
    }

    /// The URL that lists both servers.
    pub(in crate::cluster) fn url(&self) -> String {
        let [first, second] = self.valves.each_ref().map(|valve| valve.port);
        format!("postgres://grid@127.0.0.1:{first},127.0.0.1:{second}/grid")
    }

    /// The same database through PgBouncer in transaction mode.
    pub(in crate::cluster) fn transaction_pooler(&self) -> String {
        format!("postgres://grid@127.0.0.1:{}/shared", self.ports[2])
    }

    /// The URL of one server, bypassing the relay.
    pub(in crate::cluster) fn url_of(&self, server: usize) -> String {
        format!("postgres://grid@127.0.0.1:{}/grid", self.ports[server])
    }

    /// Runs `sql` as the primary's administrator.
    pub(in crate::cluster) fn sql(&self, sql: &str) -> String {
        psql(&format!("postgres://admin@127.0.0.1:{}/postgres", self.ports[self.primary]), sql)
    }

    /// Starts a server, as a standby unless it is the primary.
    pub(in crate::cluster) fn start_server(&self, server: usize) {
        let (port, peer_port) = (self.ports[server], self.ports[1 - server]);
        let data = self.dir.path().join(server.to_string());
        let settings = format!(
            "listen_addresses = '127.0.0.1'\nport = {port}\nunix_socket_directories = ''\n\
             fsync = off\nwal_keep_size = 256MB\nwal_retrieve_retry_interval = 200ms\n\
             primary_conninfo = 'host=127.0.0.1 port={peer_port} user=admin'"
        );
        fs::write(data.join("postgresql.conf"), settings).unwrap();
        if server != self.primary {
            self.run("touch", &format!("{server}/standby.signal"));
        }
        self.run("pg_ctl", &format!("start -D {server} -l {server}.log -t 300"));
    }

    pub(in crate::cluster) fn stop_server(&self, server: usize) {
        self.run("pg_ctl", &format!("stop -D {server} -m fast -t 300"));
    }

    pub(in crate::cluster) fn promote(&self, server: usize) {
        self.run("pg_ctl", &format!("promote -D {server} -t 300"));
    }

    /// The standby becomes the primary, and the primary its standby.
    pub(super) fn switch_over(&mut self) {
        // The write returns once the standby has everything.
        self.sql("comment on database grid is 'switching'");
        self.stop_server(self.primary);
        self.primary = 1 - self.primary;
        self.promote(self.primary);
        self.start_server(1 - self.primary);
        self.require_standby();
    }

    /// Makes the primary require a client certificate. Returns the paths of a certificate, which
    /// the server also uses, and of its key.
    pub(in crate::cluster) fn require_certificate(&self) -> [String; 2] {
        self.run(
            "openssl",
            "req -x509 -newkey rsa:2048 -nodes -subj /CN=grid -addext basicConstraints=CA:FALSE \
             -keyout 0/server.key -out 0/server.crt",
        );
        let rules = "hostssl grid grid all cert\nhost grid grid all reject\n\
                     host all all all trust\nhost replication all all trust";
        fs::write(self.dir.path().join("0/pg_hba.conf"), rules).unwrap();
        self.sql("alter system set ssl = on");
        self.sql("alter system set ssl_ca_file = 'server.crt'");
        self.stop_server(0);
        self.start_server(0);
        ["0/server.crt", "0/server.key"].map(|it| self.dir.path().join(it).display().to_string())
    }

    fn require_standby(&self) {
        self.sql("alter system set synchronous_standby_names = '*'");
        self.sql("select pg_reload_conf()");
    }

    fn run(&self, program: &str, arguments: &str) {
        let output =
            as_owner(self.dir.path(), program).args(arguments.split(' ')).output().unwrap();
        assert!(output.status.success(), "{program} {arguments}: {}", stderr(&output));
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for server in ["0", "1"] {
            let mut stop = as_owner(self.dir.path(), "pg_ctl");
            drop(stop.args(["stop", "-m", "immediate", "-D", server]).output());
        }
    }
}

/// PostgreSQL and PgBouncer refuse to run as root.
fn as_owner(dir: &Path, program: &str) -> Command {
    let mut command = Command::new("setpriv");
    if nix::unistd::geteuid().is_root() {
        command.args(["--reuid", "postgres", "--regid", "postgres", "--clear-groups"]);
    }
    let path = format!("{}:{}:/usr/sbin", variable("MANYHANDS_TEST_PG_BIN"), variable("PATH"));
    command.arg(program).current_dir(dir).env("PATH", path);
    command
}
