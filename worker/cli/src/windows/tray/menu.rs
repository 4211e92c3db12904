//! The icon and its menu, on a thread that dispatches their window messages.

use std::error::Error;
use std::io;
use std::time::Duration;

use manyhands_console::terminal::plain;
use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_os::windows::desktop;
use tokio::sync::{mpsc, watch};
use tray_icon::menu::{self, MenuEvent, MenuId, MenuItem, PredefinedMenuItem, Submenu};
use tray_icon::{TrayIcon, TrayIconBuilder, TrayIconEvent};

use super::icon;

const POLL: Duration = Duration::from_millis(500);

/// Windows cuts a tooltip at 127 UTF-16 units.
const STATUS_CHARS_MAX: usize = 100;

const SNOOZES: [(&str, Span); 3] = [
    ("For &1 hour", Span::hours(1)),
    ("For &4 hours", Span::hours(4)),
    ("For a &day", Span::hours(24)),
];

/// The state that the icon and its menu display.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct View {
    pub(super) status: String,
    /// A line for the running job, and for each project that is unreachable or refuses this
    /// machine.
    pub(super) details: Vec<String>,
    pub(super) is_computing: bool,
    /// Whether the owner has paused the worker; `None` if no worker is running.
    pub(super) is_paused: Option<bool>,
    /// The key and the name of each project.
    pub(super) projects: Vec<(String, String)>,
}

impl View {
    pub(super) fn with_status(status: &str) -> Self {
        Self { status: line(status), ..Self::default() }
    }
}

/// Shortens a message to fit in a menu.
pub(super) fn line(message: &str) -> String {
    let mut chars = message.chars();
    let mut short: String = chars.by_ref().take(STATUS_CHARS_MAX).collect();
    short.extend(chars.next().map(|_| '…'));
    sentence(&short)
}

/// Capitalises a command-line message, and replaces its control characters.
pub(super) fn sentence(message: &str) -> String {
    let mut text = plain(message);
    text.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
    text
}

/// A menu item that the user selected.
#[derive(Clone, Debug)]
pub(super) enum Action {
    Send(ControlCommand),
    OpenPage,
    Join,
    /// Leave the project with this key.
    Leave(String),
    Quit,
}

/// The handle of the icon's thread.
pub(super) struct Menu {
    view: watch::Sender<View>,
    actions: mpsc::Receiver<Action>,
}

impl Menu {
    pub(super) fn start() -> io::Result<Self> {
        let (view, displayed) = watch::channel(View::with_status("Starting"));
        let (sender, actions) = mpsc::channel(4);
        std::thread::Builder::new()
            .name("tray".to_owned())
            .spawn(move || run(&displayed, &sender))?;
        Ok(Self { view, actions })
    }

    pub(super) fn show(&self, view: View) {
        self.view.send_replace(view);
    }

    pub(super) async fn next(&mut self) -> Action {
        self.actions.recv().await.unwrap_or(Action::Quit)
    }

    /// Removes the icon. Windows would otherwise show it until the pointer passes over it.
    pub(super) async fn close(mut self) {
        drop(self.view);
        // An open menu blocks the thread.
        drop(tokio::time::timeout(2 * POLL, self.actions.recv()).await);
    }
}

fn run(views: &watch::Receiver<View>, sender: &mpsc::Sender<Action>) {
    // Without a handler, every pointer move over the icon would be queued.
    TrayIconEvent::set_event_handler(Some(drop));
    let (mut icon, mut displayed, mut actions) = (None, None, Vec::new());
    while views.has_changed().is_ok() {
        let view = views.borrow().clone();
        // This fails until the taskbar exists, which at logon can be after the tray starts.
        if displayed.as_ref() != Some(&view)
            && let Ok(new) = update(&mut icon, &view)
        {
            (displayed, actions) = (Some(view), new);
        }
        desktop::dispatch_messages(POLL);
        for event in MenuEvent::receiver().try_iter() {
            let action = actions.iter().find(|(id, _)| *id == event.id);
            drop(action.map(|(_, action)| sender.try_send(action.clone())));
        }
    }
}

type Actions = Vec<(MenuId, Action)>;

fn update(icon: &mut Option<TrayIcon>, view: &View) -> Result<Actions, Box<dyn Error>> {
    let (menu, actions) = build(view)?;
    let (picture, tooltip) =
        (icon::draw(view.is_computing)?, format!("Manyhands: {}", view.status));
    if let Some(icon) = icon {
        icon.set_icon(Some(picture))?;
        icon.set_tooltip(Some(tooltip))?;
        icon.set_menu(Some(Box::new(menu)));
    } else {
        let builder = TrayIconBuilder::new().with_icon(picture).with_tooltip(tooltip);
        *icon = Some(builder.with_menu(Box::new(menu)).build()?);
    }
    Ok(actions)
}

fn build(view: &View) -> menu::Result<(menu::Menu, Actions)> {
    let mut actions = Vec::new();
    let mut item = |label: &str, is_enabled: bool, action: Action| {
        let item = MenuItem::new(label, is_enabled, None);
        actions.push((item.id().clone(), action));
        item
    };
    // In a label, `&` marks the access key.
    let literal = |text: &str| plain(text).replace('&', "&&");
    let has_worker = view.is_paused.is_some();
    let snooze = Submenu::new("&Snooze", has_worker);
    for (label, span) in SNOOZES {
        snooze.append(&item(label, true, Action::Send(ControlCommand::Snooze(span))))?;
    }
    let leave = Submenu::new("&Leave a project", !view.projects.is_empty());
    for (key, name) in &view.projects {
        leave.append(&item(&literal(name), true, Action::Leave(key.clone())))?;
    }
    let (label, command) = match view.is_paused {
        Some(true) => ("&Resume", ControlCommand::Resume),
        Some(false) | None => ("&Pause", ControlCommand::Pause),
    };
    let menu = menu::Menu::with_items(&[
        &MenuItem::new(literal(&view.status), false, None),
        &PredefinedMenuItem::separator(),
        &item(label, has_worker, Action::Send(command)),
        &snooze,
        &item("&Open status and settings", has_worker, Action::OpenPage),
        &PredefinedMenuItem::separator(),
        &item("&Join a project…", true, Action::Join),
        &leave,
        &PredefinedMenuItem::separator(),
        &item("&Quit", true, Action::Quit),
    ])?;
    for detail in view.details.iter().rev() {
        menu.insert(&MenuItem::new(literal(detail), false, None), 1)?;
    }
    Ok((menu, actions))
}
