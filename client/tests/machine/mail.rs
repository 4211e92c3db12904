//! Notices by e-mail, through a real SMTP server.

use std::process::Command;

use manyhands_test_support::trial;

use crate::grid::Grid;
use crate::http::free_address;
use crate::process::Process;

pub(crate) fn notice_waits_for_the_mail_server_across_a_crash() -> Result<(), String> {
    trial::needs_programs("aiosmtpd")?;
    let address = free_address();
    let mut grid = Grid::start_with(&format!(
        "[notices]\nemail = ['lab.test']\nsmtp = 'smtp://{address}'\nfrom = 'grid@lab.test'"
    ));
    grid.add_worker("ada", "ada", "");
    grid.ok(&["submit", &grid.mersenne(13).display().to_string(), "--notify", "ada@lab.test"]);
    grid.wait_until(|grid| grid.json(&["notify", "1", "--json"])[0]["error"].is_string());
    grid.stop_coordinator();

    let mut command = Command::new("aiosmtpd");
    command.args(["--nosetuid", "--listen", &address.to_string()]).env("PYTHONUNBUFFERED", "1");
    let server = Process::spawn(command);
    grid.start_coordinator();
    let subject = server.wait_for(|line| line.starts_with("Subject:"));
    assert_eq!(subject, "Subject: [Manyhands] Job 1 (mersenne 13) has finished");
    server.wait_for(|line| line.contains("1 of 1 units done"));
    Ok(())
}
