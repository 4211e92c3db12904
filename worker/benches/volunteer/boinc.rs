//! Runs the BOINC client, if installed, with one busy-loop task per core.
//!
//! The client gets a data folder with an offline project that uses BOINC's anonymous platform, so
//! the program is local and unsigned, but is started like any project's. In version 7.20.5 (Debian
//! 12), tasks get `SCHED_IDLE` and nice 19 in the client's cgroup and session, whose autogroup
//! stays at nice 0.

use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use super::Failure;

/// The project's URL, under a reserved domain (RFC 2606), and the file name that BOINC derives.
const PROJECT: &str = "http://neighbour.invalid/";
const PROJECT_NAME: &str = "neighbour.invalid";

/// The task, which is killed when the client exits. Real tasks leave that to the BOINC library.
const PROGRAM: &str = "#!/bin/sh\nexec setpriv --pdeathsig KILL sh -c 'while :; do :; done'\n";

/// Use all cores regardless of other load, and start tasks even if the disk is nearly full.
const PREFERENCES: &str = "<global_preferences>
<max_ncpus_pct>100</max_ncpus_pct>
<cpu_usage_limit>100</cpu_usage_limit>
<suspend_cpu_usage>0</suspend_cpu_usage>
<disk_max_used_pct>100</disk_max_used_pct>
<disk_min_free_gb>0</disk_min_free_gb>
</global_preferences>
";

/// Always compute (1), regardless of user activity and power, and never use the network (3).
const MODES: &str =
    "<user_run_request>1</user_run_request>\n<user_network_request>3</user_network_request>";

/// Disables RPC, network requests, benchmarks and GPUs, and tolerates another running client.
const FLAGS: [&str; 5] = [
    "--no_gui_rpc",
    "--no_info_fetch",
    "--skip_cpu_benchmarks",
    "--no_gpus",
    "--allow_multiple_clients",
];

/// An installed BOINC client.
pub(super) struct Boinc {
    pub(super) version: String,
    /// BOINC's name for this operating system and CPU.
    platform: String,
}

impl Boinc {
    /// Looks for `boinc` in `PATH`.
    pub(super) fn find() -> Result<Option<Self>, Failure> {
        let output = match Command::new("boinc").arg("--version").output() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            output => output?,
        };
        let text = String::from_utf8(output.stdout)?;
        let (version, platform) =
            text.trim().split_once(' ').ok_or("cannot parse `boinc --version`")?;
        Ok(Some(Self { version: version.to_owned(), platform: platform.to_owned() }))
    }

    /// Starts the client in a new folder, in this session or (like Debian's service) in a new
    /// session.
    pub(super) fn start(
        &self,
        folder: &Path,
        tasks: usize,
        has_own_session: bool,
    ) -> Result<Child, Failure> {
        self.create_data_folder(folder, tasks)?;
        // Debian's service runs at nice 10. Tasks set their own nice value either way.
        let wrapper: &[&str] =
            if has_own_session { &["setsid", "nice", "-n", "10"] } else { &["env"] };
        let mut client = Command::new(wrapper[0]);
        // The client is killed when this process exits for any reason.
        client.args(&wrapper[1..]).args(["setpriv", "--pdeathsig", "KILL", "boinc", "--dir"]);
        client.arg(folder).args(FLAGS).stdin(Stdio::null());
        Ok(client.stdout(Stdio::null()).stderr(Stdio::null()).spawn()?)
    }

    /// Creates the data folder of a client with `tasks` downloaded but unstarted tasks.
    fn create_data_folder(&self, folder: &Path, tasks: usize) -> Result<(), Failure> {
        let project = folder.join("projects").join(PROJECT_NAME);
        fs::create_dir_all(&project)?;
        let program = project.join("count");
        fs::write(&program, PROGRAM)?;
        fs::set_permissions(&program, Permissions::from_mode(0o755))?;
        fs::write(project.join("app_info.xml"), self.app_info())?;
        let account = format!("<account>\n<master_url>{PROJECT}</master_url>\n</account>\n");
        fs::write(folder.join(format!("account_{PROJECT_NAME}.xml")), account)?;
        fs::write(folder.join("global_prefs_override.xml"), PREFERENCES)?;
        Ok(fs::write(folder.join("client_state.xml"), self.client_state(tasks))?)
    }

    /// Describes the program. With a current API version, the client uses a file for communication
    /// instead of shared memory, which would leak.
    fn app_info(&self) -> String {
        let Self { version, platform } = self;
        format!(
            "<app_info>
<app><name>count</name></app>
<file_info><name>count</name><executable/></file_info>
<app_version>
<app_name>count</app_name>
<version_num>1</version_num>
<platform>{platform}</platform>
<api_version>{version}</api_version>
<file_ref><file_name>count</file_name><main_program/></file_ref>
</app_version>
</app_info>
"
        )
    }

    /// The client's state file, with the project and its tasks.
    fn client_state(&self, tasks: usize) -> String {
        let tasks: String = (0..tasks).map(|number| self.task(number)).collect();
        let project = format!("<project>\n<master_url>{PROJECT}</master_url>\n</project>");
        format!("<client_state>\n{MODES}\n{project}\n{tasks}</client_state>\n")
    }

    /// A work unit and a result whose files are downloaded (state 2). Its estimated run time is
    /// decades, its limit is higher still, and its deadline is in 2096.
    fn task(&self, number: usize) -> String {
        let platform = &self.platform;
        format!(
            "<workunit>
<name>unit-{number}</name>
<app_name>count</app_name>
<rsc_fpops_est>1e18</rsc_fpops_est>
<rsc_fpops_bound>1e24</rsc_fpops_bound>
<rsc_memory_bound>1e8</rsc_memory_bound>
<rsc_disk_bound>1e8</rsc_disk_bound>
</workunit>
<result>
<name>result-{number}</name>
<wu_name>unit-{number}</wu_name>
<platform>{platform}</platform>
<version_num>1</version_num>
<state>2</state>
<report_deadline>4000000000</report_deadline>
</result>
"
        )
    }
}
