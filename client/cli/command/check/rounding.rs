//! Makes a native program round differently, or finds that it has fused multiply-add compiled in.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

/// These make glibc and OpenBLAS select their code for a processor without fused multiply-add.
/// glibc's names had a suffix before 2.33.
pub(super) const WITHOUT_FMA: [(&str, &str); 2] = [
    (
        "GLIBC_TUNABLES",
        "glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-AVX512F,-FMA_Usable,-FMA4_Usable,-AVX2_Usable",
    ),
    ("OPENBLAS_CORETYPE", "Nehalem"),
];

/// How the instructions start on x86-64 and on aarch64.
const INSTRUCTIONS: [&str; 6] = ["vfmadd", "vfmsub", "vfnmadd", "fmadd", "fmsub", "fmla"];

/// In the names of the functions that a statically linked glibc or OpenBLAS selects at run time.
const SELECTED: [&str; 6] = ["_fma", "_avx", "_HASWELL", "_SKYLAKEX", "_ZEN", "_COOPERLAKE"];

/// Whether [`WITHOUT_FMA`] have an effect on this machine.
pub(super) fn can_disable_fma() -> bool {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return is_x86_feature_detected!("fma");
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    false
}

/// Whether the program's own code has such instructions. It is false without `objdump`.
pub(super) async fn has_own_fma(program: &Path) -> bool {
    let mut command = Command::new("objdump");
    command.args(["-d", "--no-show-raw-insn"]).arg(program).kill_on_drop(true);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let Ok(mut child) = command.spawn() else { return false };
    let Some(listing) = child.stdout.take() else { return false };
    let (mut lines, mut is_selected) = (BufReader::new(listing).lines(), false);
    while let Ok(Some(line)) = lines.next_line().await {
        if line.ends_with(">:") {
            is_selected = SELECTED.iter().any(|part| line.contains(part));
        }
        let instruction = line.split_whitespace().nth(1).unwrap_or_default();
        if !is_selected && INSTRUCTIONS.iter().any(|start| instruction.starts_with(start)) {
            return true;
        }
    }
    false
}

/// Builds the library of `last_bit.c` in `folder`, if this is Linux with a native compiler.
pub(super) async fn last_bit_library(folder: &Path) -> Option<PathBuf> {
    let (source, library) = (folder.join("last_bit.c"), folder.join("last_bit.so"));
    tokio::fs::write(&source, include_str!("last_bit.c")).await.ok()?;
    let mut command = Command::new(cfg!(target_os = "linux").then_some("cc")?);
    command.args(["-shared", "-fPIC", "-O", "-fno-builtin", "-o"]).args([&library, &source]);
    command.args(["-Wl,--no-as-needed", "-lm", "-ldl"]).kill_on_drop(true);
    command.output().await.ok()?.status.success().then_some(library)
}
