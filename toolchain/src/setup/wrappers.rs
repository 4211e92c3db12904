//! Shell scripts that stand in for the host's compilers and binary tools.

use std::ffi::OsString;
use std::path::Path;
use std::{env, fs, io};

use manyhands_os::internal::shell_quote;

use crate::setup::cache::{SysrootError, once};
use crate::setup::tools::{SearchPaths, Tools};

/// The wrappers of the host's own C and C++ compilers.
pub(crate) const HOST_CC: &str = "host-cc";
pub(crate) const HOST_CXX: &str = "host-c++";

/// Prefixes under which distributions also install GCC and binutils.
const TRIPLES: [&str; 2] = ["x86_64-linux-gnu-", "aarch64-linux-gnu-"];

/// The GCC and clang versions that Makefiles may specify.
const VERSIONS: std::ops::RangeInclusive<u32> = 5..=25;

const CLANG_WITH_NO_WASM_OPT: u32 = 20;

/// A `strip` that only copies, for `-o`. GNU strip rejects modules, and traps need symbol names.
const STRIP: &str = r#"while [ $# -gt 0 ]; do
    case $1 in
        -o) output=$2; shift ;;
        -R | -K | -N) shift ;;
        -*) ;;
        *) input=$1 ;;
    esac
    shift
done
[ -z "$output" ] || [ "$input" = "$output" ] || cp "$input" "$output""#;

/// Adds the cross file to Meson's `setup`, which is also its default command.
const MESON: &str = r#"case " $* " in *" --cross-file"*) ;; *)
    case $1 in
        compile | configure | devenv | dist | env2mfile | fmt | format | help | init | install | \
        introspect | reprotest | rewrite | runpython | subprojects | test | unstable-* | wrap | \
        -h | -v | --help | --internal | --version) ;;
        *) [ "$1" != setup ] || shift; set -- setup --cross-file "${0%/*/*}/meson.ini" "$@" ;;
    esac
esac"#;

/// Name and text of each wrapper. `program` is this executable.
pub(crate) fn scripts(program: &Path, tools: &Tools, host: &SearchPaths) -> Vec<(String, String)> {
    let exec =
        |path: &Path, first: &str| format!("exec {} {first} \"$@\"", shell_quote(path.display()));
    let path = env::join_paths(&host.path).unwrap_or_default();
    let on_host = |tool: &str| format!("PATH={}\nexec {tool} \"$@\"", shell_quote(path.display()));
    let fortran_cpp = format!("case \" $* \" in {FORTRAN_CPP}) {} ;; esac", on_host("cpp"));
    let mut commands = vec![
        ("cc gcc clang", exec(program, "cc")),
        ("c++ g++ clang++", exec(program, "c++")),
        ("f77 g77", exec(program, "f77")),
        ("gfortran f90 f95", exec(program, "fc")),
        ("c89", exec(program, "cc -std=c89")),
        ("c99", exec(program, "cc -std=c99")),
        ("ar gcc-ar", exec(&tools.archiver, "")),
        // Only the last argument is an archive.
        (
            "ranlib gcc-ranlib",
            format!(
                "for last; do :; done\nexec {} s \"$last\"",
                shell_quote(tools.archiver.display())
            ),
        ),
        ("strip", STRIP.to_owned()),
        // `cpp` reads standard input if it has no file, and treats every file as C.
        ("cpp", format!("{fortran_cpp}\n{CPP_INPUT}\n{}", exec(program, "cc -E -x c $stdin"))),
    ];
    for (names, tool) in [("nm gcc-nm", "nm"), ("size", "size"), ("objdump", "objdump")] {
        commands.extend(tools.binary_tool(tool).map(|path| (names, exec(&path, ""))));
    }
    let mut scripts = Vec::new();
    for (names, command) in commands {
        let names = names.split(' ').flat_map(aliases);
        scripts.extend(names.map(|name| (name, command.clone())));
    }
    scripts.extend([(HOST_CC.to_owned(), on_host("cc")), (HOST_CXX.to_owned(), on_host("c++"))]);
    // Makefiles call `ld` for these two kinds of link. Otherwise it is libtool that probes it.
    let (ours, probed) = (exec(program, "cc"), on_host("ld"));
    let linker = format!("case \" $* \" in *' -r '* | *' -shared '*) {ours} ;; esac\n{probed}");
    scripts.push(("ld".to_owned(), linker));
    let meson = host.program("meson").map(|path| format!("{MESON}\n{}", exec(&path, "")));
    scripts.extend(meson.map(|script| ("meson".to_owned(), script)));
    scripts.into_iter().map(|(name, command)| (name, format!("#!/bin/sh\n{command}\n"))).collect()
}

/// The option that keeps clang from running a `wasm-opt` that happens to be installed. Old versions
/// reject our modules, and any version would change their digest.
///
/// # Errors
/// If the dummy `wasm-opt` for an older clang cannot be written.
pub fn without_wasm_opt(tools: &Tools, cache: &Path) -> Result<OsString, SysrootError> {
    if tools.version >= CLANG_WITH_NO_WASM_OPT {
        return Ok("--no-wasm-opt".into());
    }
    // Clang searches a `-B` folder first. It runs `wasm-opt` in place, so an empty script suffices.
    let folder = once(cache, "no-wasm-opt", |folder| {
        let path = folder.join("wasm-opt");
        write_script(&path, "#!/bin/sh\n").map_err(|source| SysrootError::Write { path, source })
    })?;
    let mut option = OsString::from("-B");
    option.push(folder);
    Ok(option)
}

pub(crate) fn write_script(path: &Path, text: &str) -> io::Result<()> {
    fs::write(path, text)?;
    #[cfg(unix)]
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(())
}

/// The arguments with which builds preprocess Fortran. That needs GNU's traditional mode.
const FORTRAN_CPP: &str = "*' -traditional '* | *.[Ff]' '* | *.[Ff]9[05]' '* | *.fpp' '*";

const CPP_INPUT: &str = r#"stdin=-
for it; do if [ "$it" = - ] || [ -f "$it" ]; then stdin=; fi; done"#;

/// A tool's name, and its spellings with a triple or a version.
fn aliases(name: &str) -> Vec<String> {
    let mut names = vec![name.to_owned()];
    if matches!(name, "gcc" | "g++" | "gfortran" | "clang" | "clang++" | "gcc-ar" | "gcc-ranlib") {
        names.extend(VERSIONS.map(|version| format!("{name}-{version}")));
    }
    let prefixed = |triple| names.iter().map(move |name| format!("{triple}{name}"));
    TRIPLES.into_iter().chain([""]).flat_map(prefixed).collect()
}
