//! The output file of a link is a finished module, or is not written.

use crate::Folder;

pub(crate) fn invalid_module_is_reported_and_not_written() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("bad.c", r#"int main(void) { __asm__ volatile("i32.add"); }"#);
    let unchecked = "-fno-lto -Wa,--no-type-check -Wno-everything";
    folder.expect(&format!("$M cc {unchecked} bad.c -o bad"), 1, "not valid WebAssembly");
    assert!(!folder.0.path().join("bad").exists());
    folder.write("import.c", "int absent(void);\nint main(void) { return absent(); }");
    folder.expect("$M cc import.c -Wl,--allow-undefined", 0, "workers will refuse this program");
    Ok(())
}

pub(crate) fn killed_link_keeps_the_previous_program() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("main.c", "int main(void) { return STATUS; }");
    folder.manyhands("cc -DSTATUS=7 main.c -o main");
    // Clang runs this instead of the linker, with the output as the last argument.
    let linker = "#!/bin/sh\nfor last; do :; done\necho unfinished >$last\nkill -KILL $DRIVER\n";
    folder.write("wasm-ld", linker);
    // Debian's clang adds its version to the name.
    folder.expect("chmod +x wasm-ld; for n in $(seq 14 40); do ln wasm-ld wasm-ld-$n; done", 0, "");
    let link = "export DRIVER=$$ TMPDIR=$PWD; exec $0 cc -DSTATUS=8 -B$PWD main.c -o main";
    folder.expect(&format!("sh -c '{link}' $M || exit"), 137, "");
    folder.expect("test -x main; $M cc-run main", 7, "");
    Ok(())
}

pub(crate) fn dependency_file_names_the_program() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("main.c", "int main(void) {}");
    let build = "mkdir bin; $M cc -Werror -MMD main.c -o bin/first; ls -A bin; cat bin/first.d";
    folder.expect(build, 0, "first\nfirst.d\nbin/first: main.c");
    folder.expect("$M cc -MMD -MT all -MF rules main.c; grep ^all: rules", 0, "all: main.c");
    folder.expect("$M cc main.c -o absent/main", 1, "absent/main");
    Ok(())
}
