//! Key bindings. The irreversible `finish` command needs a second key press.

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;

/// How long `s` snoozes.
const SNOOZE: Span = Span::hours(1);

/// The effect of a key press.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    None,
    Quit,
    /// Scroll down by this many slots.
    Scroll(i16),
    Send(ControlCommand),
    /// Show a message in the footer.
    Notice(&'static str),
}

/// Tracks whether `finish` awaits confirmation.
#[derive(Debug, Default)]
pub(super) struct Keys {
    is_finish_pending: bool,
}

impl Keys {
    pub(super) fn press(&mut self, key: KeyEvent) -> Action {
        if key.kind == KeyEventKind::Release {
            return Action::None;
        }
        let was_finish_pending = std::mem::take(&mut self.is_finish_pending);
        let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Char('c') if is_control => Action::Quit,
            KeyCode::Char('q') | KeyCode::Esc => Action::Quit,
            KeyCode::Char('p') => Action::Send(ControlCommand::Pause),
            KeyCode::Char('r') => Action::Send(ControlCommand::Resume),
            KeyCode::Char('s') => Action::Send(ControlCommand::Snooze(SNOOZE)),
            KeyCode::Char('f') if was_finish_pending => Action::Send(ControlCommand::Finish),
            KeyCode::Char('f') => {
                self.is_finish_pending = true;
                Action::Notice("press f again to finish the started units and stop the worker")
            }
            KeyCode::Up => Action::Scroll(-1),
            KeyCode::Down => Action::Scroll(1),
            KeyCode::PageUp => Action::Scroll(-10),
            KeyCode::PageDown => Action::Scroll(10),
            _ if was_finish_pending => Action::Notice(""),
            _ => Action::None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(code: KeyCode) -> KeyEvent {
        KeyEvent::new(code, KeyModifiers::NONE)
    }

    #[test]
    fn reversible_commands_need_one_key_press() {
        let mut keys = Keys::default();
        assert_eq!(keys.press(key(KeyCode::Char('p'))), Action::Send(ControlCommand::Pause));
        assert_eq!(keys.press(key(KeyCode::Char('r'))), Action::Send(ControlCommand::Resume));
        assert_eq!(
            keys.press(key(KeyCode::Char('s'))),
            Action::Send(ControlCommand::Snooze(SNOOZE))
        );
        assert_eq!(keys.press(key(KeyCode::Char('x'))), Action::None);
        let control_c = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
        assert_eq!(keys.press(control_c), Action::Quit);
    }

    #[test]
    fn finish_needs_two_consecutive_key_presses() {
        let mut keys = Keys::default();
        let finish = key(KeyCode::Char('f'));
        assert!(matches!(keys.press(finish), Action::Notice(_)));
        assert_eq!(keys.press(key(KeyCode::Char('x'))), Action::Notice(""));
        assert!(matches!(keys.press(finish), Action::Notice(_)), "another key cancels `f`");
        assert_eq!(keys.press(finish), Action::Send(ControlCommand::Finish));
        assert!(matches!(keys.press(finish), Action::Notice(_)));
    }
}
