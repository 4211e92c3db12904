//! BOINC applications, compared with their native builds against BOINC's own library.

use std::fs;
use std::path::Path;

use manyhands_test_support::campaign_size;
use manyhands_test_support::grid::{Grid, example};
use manyhands_test_support::trial::needs_programs;

use crate::Folder;

const NATIVE: &str = "-I/usr/include/boinc -lboinc_api -lboinc";

fn with_native_library() -> Result<Folder, String> {
    let folder = Folder::new()?;
    needs_programs("g++ make")?;
    let has_library = Path::new("/usr/include/boinc/boinc_api.h").is_file();
    has_library.then_some(folder).ok_or_else(|| "libboinc-app-dev is not installed".into())
}

pub(crate) fn library_gives_the_results_of_the_original() -> Result<(), String> {
    let folder = with_native_library()?;
    folder.write("a.cc", include_str!("../../../toolchain/libc/tests/boinc.cc"));
    folder.run("g++", &format!("a.cc {NATIVE} -o native"));
    folder.manyhands("c++ a.cc -lboinc_api -lboinc -o grid");
    let (_, expected) = folder.shell("mkdir one && cd one && TZ=UTC ../native");
    let (_, printed) = folder.shell("mkdir two && cd two && $M cc-run ../grid");
    assert!(expected.lines().count() > 90, "{expected}");
    assert_eq!(printed, expected);
    Ok(())
}

pub(crate) fn imported_application_survives_a_restart() -> Result<(), String> {
    let folder = with_native_library()?;
    let script = "make && mv percolation native && rm percolation.o && $M cc --run make
        $M import boinc percolation_in percolation_out inputs --module percolation";
    let copy = format!("cp -R '{}'/. .\n{script}", example("boinc").display());
    folder.expect(&copy, 0, "<target_nresults> is not mapped");
    // Only one unit has to be long enough to be interrupted, and only on the grid.
    let shorten = format!("sed -i 's/<trials>10000/<trials>{}/'", campaign_size(100, 10_000));
    folder.expect(&format!("cp -R inputs original && {shorten} inputs/*"), 0, "");
    folder.expect("$M check job.toml --native native", 0, "the native results are identical");
    folder.expect("set -- original/*; cp $1 inputs", 0, "");
    let native = "for it in inputs/*; do cp $it in && ./native && cat out; done";
    let (_, expected) = folder.shell(native);

    let mut grid = Grid::with_workers(&["ada", "grace"]);
    let job = grid.submit(&folder.0.path().join("job.toml"));
    grid.wait_until(|grid| {
        let status = grid.status("ada").to_string();
        let rest = status.split_once("\"progress_ppm\":").map_or("", |(_, rest)| rest);
        let progress = rest.split([',', '}']).next().and_then(|it| it.parse().ok());
        progress.is_some_and(|ppm: u32| (1..900_000).contains(&ppm))
    });
    grid.stop_worker("ada");
    grid.restart_worker("ada");
    let outputs = grid.finish(job).into_iter().filter(|(name, _)| name.ends_with("out"));
    let outputs: Vec<u8> = outputs.flat_map(|(_, bytes)| bytes).collect();
    assert_eq!(expected.matches("lattices percolate").count(), 2, "{expected}");
    assert_eq!(String::from_utf8(outputs).unwrap(), expected);
    Ok(())
}

pub(crate) fn native_application_is_not_standalone() -> Result<(), String> {
    let folder = with_native_library()?;
    folder.write(
        "a.cc",
        r#"#include "boinc_api.h"
        int main() {
            APP_INIT_DATA data;
            boinc_init(), boinc_get_init_data(data);
            printf("%d %s %g\n", boinc_is_standalone(), data.wu_name, data.ncpus);
            boinc_finish(0);
        }"#,
    );
    folder.write("job.toml", "name = 'j'\nmodule = 'a.out'\nenv.BOINC_WU_NAME = 'a<b'");
    folder.run("g++", &format!("a.cc {NATIVE} -o native"));
    folder.expect("$M c++ a.cc -lboinc_api; $M check job.toml --native native", 0, "0 a<b 1");
    Ok(())
}

pub(crate) fn c_application_shows_stubs_and_its_last_words() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <boinc/boinc_api.h>
        int main(void) {
            boinc_init();
            boinc_send_trickle_up("a", "b");
            fputs("no light curves\n", stderr);
            boinc_finish(256);
        }"#,
    );
    folder.write("job.toml", "name = 'j'\nmodule = 'a.out'");
    folder.manyhands("cc a.c ../api/libboinc_api.a");
    for text in ["call to boinc_send_trickle_up", "standard error: no light curves"] {
        folder.expect("$M check job.toml", 1, text);
    }
    folder.expect("echo '#include \"config.h\"' >b.c; $M cc -c b.c", 1, "file not found");
    folder.expect("ls $($M cc -print-file-name=boinc)/api/libboinc_api.a", 0, "");
    Ok(())
}

pub(crate) fn import_finds_the_inputs_of_each_unit() -> Result<(), String> {
    let folder = Folder::new()?;
    let files =
        ["table", "a", "b"].map(|it| format!("<file_ref><open_name>{it}</open_name></file_ref>"));
    let rest = "<command_line>{x} 'y z'</command_line><rsc_memory_bound>9e9</rsc_memory_bound>";
    folder.write("in", &format!("<workunit>{}{rest}</workunit>", files.concat()));
    let output = "<file_ref><open_name>rare</open_name><optional/></file_ref>";
    folder.write("out", &format!("<result>{output}</result>"));
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        #include <stdlib.h>
        static int first(const char *name) { return fgetc(fopen(name, "r")); }
        int main(int count, char **words) {
            printf("%s|%s|%s|", words[1], words[2], getenv("BOINC_WU_NAME"));
            printf("%c%c%c\n", first("table"), first("a"), first("b"));
        }"#,
    );
    let setup = "$M cc a.c; mkdir -p d/u1 d/u2 'e[1]'
        for it in table:T u1/a:1 u1/b:2 u2/a:3 u2/b:4; do echo ${it#*:} >d/${it%:*}; done
        cp d/table d/u2/b 'e[1]'; echo 7 >'e[1]/x*'";
    folder.expect(setup, 0, "");
    let import = "$M import boinc in out --module a.out";
    folder.expect(&format!("{import} d"), 0, "`memory` is its maximum of 4096 MiB");
    folder.expect("$M check job.toml --stage u2", 0, "{x}|y z|u2|T34");
    let before = fs::read(folder.0.path().join("job.toml")).unwrap();
    folder.expect(&format!("{import} 'e[1]'"), 2, "job.toml exists");
    assert_eq!(fs::read(folder.0.path().join("job.toml")).unwrap(), before);
    folder.expect(&format!("{import} 'e[1]' --to d/e.toml; $M check d/e.toml"), 0, "|x*|T74");
    folder.expect(&format!("{import} d/u1 --to f.toml --input a=none"), 2, "no file for `a`");
    folder.expect(
        &format!("rm d/u2/b; {import} d --to g.toml"),
        2,
        "d/u2/a lacks one of the others",
    );
    Ok(())
}
