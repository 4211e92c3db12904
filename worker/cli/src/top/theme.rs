//! Colours and panel frames of `manyhands top`.

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Span;
use ratatui::widgets::Block;

#[derive(Clone, Copy, Debug)]
pub(super) struct Theme {
    pub(super) has_colour: bool,
}

impl Theme {
    fn coloured(self, colour: Color) -> Style {
        if self.has_colour { Style::new().fg(colour) } else { Style::new() }
    }

    pub(super) fn good(self) -> Style {
        self.coloured(Color::Green)
    }

    /// Without colours, warnings are bold.
    pub(super) fn bad(self) -> Style {
        if self.has_colour { self.coloured(Color::Yellow) } else { Self::strong() }
    }

    pub(super) fn accent(self) -> Style {
        self.coloured(Color::Cyan)
    }

    pub(super) fn faint(self) -> Style {
        self.coloured(Color::DarkGray)
    }

    pub(super) fn strong() -> Style {
        Style::new().add_modifier(Modifier::BOLD)
    }
}

pub(super) fn panel(title: &str, theme: Theme) -> Block<'_> {
    Block::bordered()
        .border_style(theme.faint())
        .title(Span::styled(format!(" {title} "), Theme::strong()))
}
