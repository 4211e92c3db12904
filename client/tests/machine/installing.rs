//! The join page's line, which installs the program with curl or wget.

use std::env::consts::{ARCH, OS};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Output};

use manyhands_test_support::release::{
    Release, VERSION, as_user, commands, file_names, grid_with_site,
};
use manyhands_test_support::trial::needs_programs;
use nix::sys::signal::{Signal, killpg};

use crate::disk::Disk;
use crate::grid::Grid;
use crate::http::Address;
use crate::process::{Process, assert_fails, stdout};

fn join_line(site: &Address) -> String {
    commands(&site.request("GET", "/join", "", "").body).remove(0)
}

fn run(grid: &Grid, line: &str) -> Output {
    as_user(&grid.path("home"), line).output().unwrap()
}

/// A program that prints its version or its arguments, followed by bytes that do not compress.
fn stand_in(version: &str, padding_bytes: usize) -> Vec<u8> {
    let script =
        format!("#!/bin/sh\n[ $1 = --version ] && echo manyhands {version} || echo $1\nexit\n");
    let mut program = script.into_bytes();
    let mut padding = vec![0; padding_bytes];
    blake3::Hasher::new().finalize_xof().fill(&mut padding);
    program.extend(padding);
    program
}

/// Makes the grid serve `program` as this version's.
fn serve(grid: &Grid, release: &Release, program: &[u8]) {
    fs::write(grid.path("program"), program).unwrap();
    let packed = Command::new("gzip").arg("-c").arg(grid.path("program")).output().unwrap().stdout;
    release.publish(&[(&format!("manyhands-{VERSION}-{ARCH}-{OS}.gz"), &packed)]);
    assert!(release.add_to(grid).status.success());
}

pub(crate) fn line_of_the_join_page_leads_to_an_accepted_unit_and_updates() -> Result<(), String> {
    needs_programs("curl")?;
    let (mut grid, site) = grid_with_site("[limits]\ndownloads_per_s = '1 GiB'\n");
    // This release has no program, so the coordinator offers its own.
    let release = Release::new(grid.path("release"));
    release.publish(&[(&format!("manyhands-sysroot-{VERSION}.tar.gz"), b"libraries")]);
    assert!(release.add_to(&grid).status.success());
    let settings = "slots = 1\nslot_memory = '256 MiB'\npriority = 'inherited'\nalways = true\n";
    fs::write(grid.path("worker.toml"), settings).unwrap();
    let line = format!("{} --yes --config ../worker.toml", join_line(&site));
    let mut shell = as_user(&grid.path("home"), &line);
    shell.process_group(0);
    let worker = Process::spawn(shell);
    worker.wait_for(|line| line.starts_with("connected"));
    grid.add_worker("grace", "grace", "");
    assert!(grid.finish(grid.submit(&grid.mersenne(521))).contains_key("results.csv"));
    killpg(worker.id(), Signal::SIGTERM).unwrap();
    worker.end();

    let newer = zstd::encode_all(&stand_in("9.0.0", 0)[..], 1).unwrap();
    let update = |release: &Release| {
        release.publish(&[(&format!("manyhands-9.0.0-{ARCH}-{OS}.zst"), &newer)]);
        assert!(release.add_to(&grid).status.success());
        run(&grid, ".local/bin/manyhands update && .local/bin/manyhands --version")
    };
    assert_fails(&update(&Release::new(grid.path("forged"))), 1, "not signed with the release key");
    assert!(stdout(&update(&release)).ends_with("manyhands 9.0.0\n"));
    // The grid's older program does not replace it.
    assert_eq!(stdout(&run(&grid, &join_line(&site))), "worker\n");
    Ok(())
}

pub(crate) fn bad_or_killed_download_installs_nothing() -> Result<(), String> {
    needs_programs("curl wget")?;
    let (grid, site) = grid_with_site("[limits]\ndownloads_per_s = '64 KiB'\n");
    let (release, home) = (Release::new(grid.path("release")), grid.path("home"));
    let line = join_line(&site);
    serve(&grid, &release, &stand_in("0.0.1", 0));
    assert_fails(&run(&grid, &line), 1, "has the wrong version: manyhands 0.0.1");
    assert_eq!(file_names(&home), [""; 0]);

    // As if the file had changed on its way: the script has the earlier file's digest.
    fs::write(grid.path("earlier.sh"), site.request("GET", "/install.sh", "", "").body).unwrap();
    let program = stand_in(VERSION, 150_000);
    serve(&grid, &release, &program);
    assert_fails(&run(&grid, "sh ../earlier.sh"), 1, "truncated or altered");
    assert_eq!(file_names(&home), [""; 0]);

    let without_curl = "mkdir ../tools; for it in sh wget uname grep cut wc tr sha256sum gzip rm \
        mv mkdir chmod sleep; do ln -s $(command -v $it) ../tools; done";
    assert!(run(&grid, without_curl).status.success());
    fs::write(grid.path("install.sh"), site.request("GET", "/install.sh", "", "").body).unwrap();
    for (path, client) in [("$PATH", "curl -fsSL"), ("../tools", "wget -qO-")] {
        let line = format!("PATH={path}; {}", line.replace("curl -fsSL", client));
        // Not in a pipeline: as an orphan, the script could stay a zombie, which owns its file.
        let mut shell = as_user(&home, &format!("PATH={path}; exec sh ../install.sh"));
        shell.process_group(0);
        let installer = Process::spawn(shell);
        let parts = || fs::read_dir(home.join(".cache/manyhands")).into_iter().flatten().flatten();
        grid.wait_until(|_| parts().any(|part| part.metadata().is_ok_and(|it| it.len() > 0)));
        killpg(installer.id(), Signal::SIGKILL).unwrap();
        installer.end();
        assert_eq!(file_names(&home.join(".local")), [""; 0]);

        assert_eq!(stdout(&run(&grid, &line)), "worker\n");
        assert_eq!(file_names(&home), [".local/bin/manyhands", ".local/bin/manyhands.origin"]);
        assert!(fs::read(home.join(".local/bin/manyhands")).unwrap() == program);
        fs::remove_dir_all(home.join(".local")).unwrap();
    }
    Ok(())
}

pub(crate) fn second_grid_announces_itself_and_can_be_undone() -> Result<(), String> {
    needs_programs("curl")?;
    let (grid, site) = grid_with_site("");
    serve(&grid, &Release::new(grid.path("release")), &stand_in(VERSION, 300_000));
    let folder = grid.path("home/.local/bin");
    fs::create_dir_all(&folder).unwrap();
    let earlier = format!("cp ../program {0}; echo other >{0}.origin", ".local/bin/manyhands");
    fs::write(grid.path("program"), stand_in("0.1.0", 0)).unwrap();
    assert!(run(&grid, &format!("{earlier}; chmod +x .local/bin/*")).status.success());
    let shadowed = format!("ln -s /bin/true manyhands; PATH=$PWD:$PATH; {}", join_line(&site));
    let output = run(&grid, &format!("umask 0; {shadowed}"));
    assert_fails(&output, 0, "from now on, updates come from");
    assert_fails(&output, 0, "runs another program");
    let origin = folder.join("manyhands.origin");
    assert_eq!(fs::metadata(&origin).unwrap().permissions().mode() & 0o777, 0o644);
    let undo = "cp $M .local/bin/manyhands; .local/bin/manyhands update --undo";
    assert!(run(&grid, undo).status.success());
    assert_eq!(fs::read_to_string(origin).unwrap(), "other\n");

    let both = [(); 2].map(|()| Process::spawn(as_user(&grid.path("new"), &join_line(&site))));
    assert_eq!(both.map(Process::end), [Some(0); 2]);
    Ok(())
}

pub(crate) fn full_disk_installs_nothing() -> Result<(), String> {
    needs_programs("curl")?;
    let (grid, site) = grid_with_site("");
    let _disk = Disk::mount(grid.path("home"), 1)?;
    let release = Release::new(grid.path("release"));
    let is_empty = || file_names(&grid.path("home")).iter().all(|name| name.ends_with(".lock"));
    // The first does not fit as a download, and the second not when it is unpacked.
    for padding_bytes in [1_500_000, 700_000] {
        serve(&grid, &release, &stand_in(VERSION, padding_bytes));
        assert_fails(&run(&grid, &join_line(&site)), 1, "free space");
        assert!(is_empty());
    }

    let name = format!("manyhands-compiler-{VERSION}-{ARCH}-{OS}.tar.zst");
    let pack = "mkdir ../top; head -c 2000000 /dev/zero >../top/large; tar -C .. -c top";
    let archive = zstd::encode_all(&run(&grid, pack).stdout[..], 1).unwrap();
    release.publish(&[(&name, &stand_in(VERSION, 1_500_000))]);
    let install = "MANYHANDS_RELEASES=../release $M cc --install compiler";
    assert_fails(&run(&grid, install), 1, "no space left on the disk");
    fs::write(grid.path("compiler"), archive).unwrap();
    assert_fails(
        &run(&grid, &format!("{install} --from ../compiler")),
        2,
        "no space left on the disk",
    );
    let add = "$M coordinator release ../release --unsigned --data .";
    assert_fails(&run(&grid, add), 1, "no space left on the disk");
    assert!(is_empty(), "{:?}", file_names(&grid.path("home")));
    Ok(())
}
