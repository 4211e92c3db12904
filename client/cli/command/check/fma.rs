//! Keeps a native program from using fused multiply-add, or finds that it has it compiled in.

use std::path::Path;
use std::process::Stdio;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

/// These make glibc and OpenBLAS select their code for a processor without fused multiply-add.
/// glibc's names had a suffix before 2.33.
pub(super) const DISABLING_VARIABLES: [(&str, &str); 2] = [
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

/// Whether [`DISABLING_VARIABLES`] have an effect on this machine.
pub(super) fn can_be_disabled() -> bool {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return is_x86_feature_detected!("fma");
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    false
}

/// Whether the program's own code has such instructions. It is false without `objdump`.
pub(super) async fn is_compiled_in(program: &Path) -> bool {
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
