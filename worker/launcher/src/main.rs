//! `manyhandsw.exe` starts the `manyhands.exe` in its folder with the same arguments and no console
//! window, then exits. Shortcuts, links and autostart entries use it.
//!
//! Windows opens a console for every console program that Explorer starts. This launcher has no
//! logic of its own, so an update need not replace it.
#![windows_subsystem = "windows"]

use std::process::Command;
use std::{env, io};

fn main() -> io::Result<()> {
    let name = format!("manyhands{}", env::consts::EXE_SUFFIX);
    let program = env::current_exe()?.with_file_name(name);
    let mut command = Command::new(program);
    #[cfg(windows)]
    {
        const CREATE_NO_WINDOW: u32 = 0x0800_0000;
        std::os::windows::process::CommandExt::creation_flags(&mut command, CREATE_NO_WINDOW);
    }
    command.args(env::args_os().skip(1)).spawn().map(drop)
}
