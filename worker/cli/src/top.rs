//! `manyhands top`: a live terminal dashboard for this machine's worker.

mod format;
mod keys;
mod screen;
mod theme;
mod view;

use std::path::Path;

use clap::Args;
use crossterm::event::{Event, EventStream};
use futures_util::StreamExt as _;
use manyhands_console::failure::Failure;
use manyhands_console::signals::Signals;
use manyhands_console::terminal::plain;
use manyhands_worker::control::{self, Snapshot, SnapshotStream};
use manyhands_worker::internal::CommandRequest;

use self::keys::{Action, Keys};
use self::screen::Screen;
use self::theme::Theme;
use self::view::View;
use crate::context::Context;
use crate::selector::WorkerSelector;

/// Watch this machine's worker live in the terminal
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands top\n\n\
    Keys: p pause, r resume, s snooze for an hour, f finish the started units and stop the \
    worker, q quit this view; arrow keys scroll.")]
pub struct Top {
    #[command(flatten)]
    worker: WorkerSelector,
}

impl Top {
    /// Runs the command.
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.worker.folder(context)?;
        // Connect before switching screens, so that errors stay visible.
        let mut snapshots = control::watch(&folder).await.map_err(Failure::failed)?;
        let first = snapshots.next().await.map_err(Failure::failed)?;
        if !context.terminal.live() {
            let failure = Failure::bad_input("`top` needs a terminal");
            return Err(failure.hint("run `manyhands worker status` for plain text output"));
        }
        let theme = Theme { has_colour: context.terminal.colour() };
        let mut screen = Screen::open()?;
        let view =
            View { snapshot: first, notice: String::new(), notice_left: 0, scroll: 0, theme };
        let result = watch(&mut screen, view, snapshots, &folder).await;
        drop(screen);
        context.terminal.line(&result?)
    }
}

/// Runs the event loop until the user quits or the worker exits. Returns the final message.
async fn watch(
    screen: &mut Screen,
    mut view: View,
    mut snapshots: SnapshotStream,
    folder: &Path,
) -> Result<String, Failure> {
    let mut events = EventStream::new();
    let mut keys = Keys::default();
    let mut signals = Signals::listen()?;
    loop {
        screen.draw(|frame| view.draw(frame))?;
        tokio::select! {
            next = snapshots.next() => match next.map_err(Failure::failed)? {
                Some(snapshot) => view.update(snapshot),
                None => return Ok("the worker has exited".to_owned()),
            },
            () = signals.next() => return Ok(exit_message(view.snapshot.as_ref())),
            event = events.next() => match event.transpose()? {
                None => return Ok(exit_message(view.snapshot.as_ref())),
                Some(Event::Key(key)) => match keys.press(key) {
                    Action::None => {}
                    Action::Quit => return Ok(exit_message(view.snapshot.as_ref())),
                    Action::Scroll(lines) => view.scroll(lines),
                    Action::Notice(notice) => view.show_notice(notice),
                    Action::Send(command) => {
                        let response = control::call(folder, CommandRequest(command)).await;
                        let response = response.map_err(Failure::failed)?;
                        view.show_notice(response.lines().next().unwrap_or_default());
                    }
                },
                // A resize only needs the redraw.
                Some(_) => {}
            },
        }
    }
}

/// The message to print after the user quits.
fn exit_message(snapshot: Option<&Snapshot>) -> String {
    let sentence = snapshot.map(Snapshot::state_line);
    format!("the worker is still running: {}", plain(&sentence.unwrap_or_default()))
}
