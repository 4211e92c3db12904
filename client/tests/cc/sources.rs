//! Builds that need third-party sources, which are not in the repository.

use std::collections::BTreeSet;
use std::fs;

use manyhands_test_support::grid::{Grid, example};
use manyhands_test_support::trial::{needs_full_run, needs_programs, pinned_source};

use crate::Folder;

pub(crate) fn libcxx_is_needed_only_by_programs_that_use_it() -> Result<(), String> {
    needs_full_run()?;
    let folder = Folder::new()?;
    let wheel = pinned_source("libcxx")?;
    folder.share_sysroot();
    let manyhands = |line: &str| format!("XDG_CACHE_HOME=$PWD/cache $M {line}");
    folder.write("plain.cc", "#include <iostream>\nint main() { std::cout << 1; }");
    folder.expect(&manyhands("c++ -m32 plain.cc -o before"), 0, "");
    folder.expect("test -e cache/manyhands/cc/libcxx-*", 1, "");

    folder.expect(
        &manyhands("cc --install libc++ --from plain.cc"),
        2,
        "no --from archive contains libc++",
    );
    // A damaged copy of the sources is replaced.
    folder.expect("mkdir -p cache/manyhands/cc/libcxx-22.1.8/libcxx", 0, "");
    folder.expect(&manyhands(&format!("cc --install libc++ --from '{wheel}'")), 0, "is installed");
    folder.expect(&manyhands("c++ -m32 plain.cc -o after"), 0, "");
    assert_eq!(code_of(&folder, "before"), code_of(&folder, "after"));

    // As after an upgrade: the sources are cached, and the new sysroot lacks their archive.
    folder.expect("rm -r cache/manyhands/cc/????????????????/libcxx", 0, "");
    let program = "#include <future>\nint main() { return std::async([] { return 7; }).get(); }";
    folder.write("future.cc", program);
    folder.expect(&manyhands("c++ -m32 future.cc -o future"), 0, "");
    folder.expect("$M cc-run future", 7, "");
    Ok(())
}

/// The digest of a module without its custom sections, which contain its file name.
fn code_of(folder: &Folder, name: &str) -> [u8; 32] {
    manyhands_prepare::prepare(&fs::read(folder.0.path().join(name)).unwrap()).unwrap().digest
}

pub(crate) fn geng_example_lists_every_graph_once() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("clang-22")?;
    let (archive, example) = (pinned_source("nauty")?, example("geng"));
    let example = example.display();
    let build = format!("OUTPUT=geng.wasm '{example}/build.sh' '{archive}'");
    folder.expect(&format!("cp '{example}/job.toml' .\n{build}"), 0, "");
    let grid = Grid::with_workers(&["ada", "grace"]);
    let outputs = grid.finish(grid.submit(&folder.0.path().join("job.toml")));
    let lists = outputs.iter().filter(|(name, _)| name.ends_with("stdout"));
    let graphs: Vec<&str> = lists.flat_map(|(_, it)| str::from_utf8(it).unwrap().lines()).collect();
    // The number of connected graphs with 9 vertices (OEIS A001349).
    assert_eq!(graphs.len(), 261_080);
    assert_eq!(graphs.iter().collect::<BTreeSet<_>>().len(), graphs.len());
    Ok(())
}
