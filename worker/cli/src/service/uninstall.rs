//! `manyhands worker uninstall` on Unix: removes the service and keeps the data folder.

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_console::failure::Failure;

use super::definition::data_folder;
use super::files::{self, check_generated};
use super::select::service;
use crate::context::Context;
use crate::install::Uninstall;

impl Uninstall {
    pub(crate) fn run(self, context: &Context) -> Result<(), Failure> {
        let service = service(self.scope.system)?;
        let text = match fs::read_to_string(&service.file) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let message =
                    format!("no service is installed: {} not found", service.file.display());
                return Err(Failure::bad_input(message));
            }
            Err(error) => return Err(files::failure(&service.file, &error)),
        };
        check_generated(&service.file)?;
        let data = data_folder(&text).map(PathBuf::from);
        // If the service manager is not running, there is nothing to stop.
        let should_stop = !self.no_stop && service.check_system().is_ok();
        let (stop, reload) =
            if should_stop { (&service.stop[..], &service.reload[..]) } else { (&[][..], &[][..]) };
        let mut removed = vec![service.file.as_path()];
        let others = [&service.settings].into_iter().chain(service.native.iter().map(|it| &it.0));
        removed.extend(
            others.filter(|it| it.exists() && check_generated(it).is_ok()).map(PathBuf::as_path),
        );
        if self.print {
            return print(stop, &removed, reload, context);
        }
        for argv in stop {
            files::run(argv).map_err(|failure| {
                failure.hint("nothing was removed; pass --no-stop to remove the files anyway")
            })?;
        }
        for path in removed {
            fs::remove_file(path).map_err(|error| files::failure(path, &error))?;
            context.terminal.line(&format!("removed {}", path.display()))?;
        }
        reload.iter().try_for_each(|argv| files::run(argv))?;
        let Some(folder) = data.filter(|folder| folder.exists()) else { return Ok(()) };
        context.terminal.line(&format!("kept the data folder {}", folder.display()))
    }
}

fn print(
    stop: &[Vec<String>],
    removed: &[&Path],
    reload: &[Vec<String>],
    context: &Context,
) -> Result<(), Failure> {
    let run = |argv: &Vec<String>| format!("run: {}", argv.join(" "));
    let removed = removed.iter().map(|path| format!("remove {}", path.display()));
    let mut lines = stop.iter().map(run).chain(removed).chain(reload.iter().map(run));
    lines.try_for_each(|line| context.terminal.line(&line))
}
