//! Snapshot tests of the dashboard.

use manyhands_worker::config::Mode;
use manyhands_worker::control::snapshot::{
    Backlog, Compiling, Coordinator, Credit, DaySummary, Exchanged, GovernorSummary, Headline,
    Network, Notice, ProjectSummary, ReasonSummary, Sensor, Sharing, SiteSummary, Slot, SlotState,
    Wait, Work,
};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::style::Color;

use super::*;

fn screen(view: &View, width: u16, height: u16) -> TestBackend {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| view.draw(frame)).unwrap();
    terminal.backend().clone()
}

fn view(snapshot: Option<Snapshot>) -> View {
    let theme = Theme { has_colour: false };
    View { snapshot, notice: String::new(), notice_left: 0, scroll: 0, theme }
}

fn work(number: usize, job: &str, progress_ppm: u32) -> Slot {
    let work = Work {
        estimated_ppm: None,
        project: String::new(),
        replica: format!("1/{number}.0"),
        job: job.to_owned(),
        description: String::new(),
        submitter: "ada".to_owned(),
        why: format!("replica 1 of unit {number}, assigned by the coordinator"),
        progress_ppm,
        cpu_ms: 3_720_000,
    };
    Slot { number, state: SlotState::Running, work: Some(work) }
}

fn day(date: &str, hours: u64) -> DaySummary {
    let code = "in-use".to_owned();
    let words = "the machine to become idle".to_owned();
    DaySummary {
        date: date.to_owned(),
        donated_ms: hours * 3_600_000,
        core_ms: hours * 4 * 3_600_000,
        energy_mj: hours * 72_000_000,
        moved_bytes: 7 << 20,
        waits: vec![Wait { why: ReasonSummary { code, words }, ms: 8_100_000 }],
        sentence: String::new(),
    }
}

/// A worker that is computing. `SNAPSHOT.md` in the worker crate describes the fields.
fn busy() -> Snapshot {
    let sensor = |name: &str, value: Option<&str>| Sensor {
        name: name.to_owned(),
        value: value.map(str::to_owned),
    };
    Snapshot {
        headline: Headline::default(),
        effort: String::new(),
        ignores_user: false,
        allows_remote: false,
        sites: Vec::new(),
        last_error: None,
        missing_isolation: Vec::new(),
        projects: Vec::new(),
        version: 1,
        at_ms: 1_796_000_000_000,
        nickname: "attic".to_owned(),
        coordinator: Coordinator {
            place: "grid.example.org:7654".to_owned(),
            is_connected: true,
            refused: None,
            away: None,
        },
        governor: GovernorSummary {
            sentence: "computing up to 4 units".to_owned(),
            slots: 4,
            cpu_percent: 100,
            ..GovernorSummary::default()
        },
        slots: vec![
            work(0, "mersenne", 425_000),
            work(17, "dedoppler", 999_999),
            Slot { number: 2, ..Slot::default() },
        ],
        held: Backlog {
            units: 3,
            ready: 2,
            reports: 1,
            chosen: 0,
            reported: 12,
            computed_ms: 93_000,
        },
        compiling: None,
        tier: None,
        sensors: vec![
            sensor("temperature", Some("61.5 °C")),
            sensor("battery", None),
            sensor("load of others", Some("0.2 cores")),
            sensor("on battery", Some("no")),
        ],
        blind: Vec::new(),
        network: Network {
            today_bytes: 12 << 20,
            day_max_bytes: Some(2 << 30),
            ..Network::default()
        },
        sharing: Some(Sharing {
            mode: Mode::Lan,
            linked: 3,
            // Bytes sent to peers and received from them.
            today: Exchanged { given_bytes: 1_153_434, taken_bytes: 700 << 20 },
            ..Sharing::default()
        }),
        credit: Credit { total_micro: Some(31_239_999), since_start_micro: 4_100_000 },
        days: vec![day("2026-11-25", 9), day("2026-11-26", 5)],
    }
}

fn paused() -> Snapshot {
    let mut snapshot = busy();
    snapshot.governor.slots = 0;
    snapshot.governor.sentence = "paused by rule `heat`: temperature is 86.5 °C \
         (when temperature > 85 °C pause until < 75 °C)"
        .to_owned();
    snapshot.slots[0].state = SlotState::Stopped;
    snapshot.slots[1].state = SlotState::Emptied; // suspended, memory released
    snapshot
}

#[test]
fn busy_in_small_terminal() {
    insta::assert_snapshot!(screen(&view(Some(busy())), 80, 24));
}

#[test]
fn busy_in_wide_terminal() {
    insta::assert_snapshot!(screen(&view(Some(busy())), 130, 30));
}

#[test]
fn paused_by_rule() {
    insta::assert_snapshot!(screen(&view(Some(paused())), 80, 24));
}

#[test]
fn uploads_paused() {
    let mut snapshot = busy();
    let reason = ReasonSummary { code: "rule:metered".to_owned(), words: "metered".to_owned() };
    snapshot.sharing.as_mut().unwrap().paused = Some(reason);
    insta::assert_snapshot!(screen(&view(Some(snapshot)), 80, 24));
}

#[test]
fn compilation_progress_is_shown() {
    let mut snapshot = busy();
    let job = "numerics".to_owned();
    snapshot.compiling = Some(Compiling { job, about_percent: 62, cpu_ms: 90_000 });
    let output = screen(&view(Some(snapshot)), 80, 24).to_string();
    assert!(output.contains("(queued units: 3), about 62 % compiled: numerics"), "{output}");
}

#[test]
fn disabled_sharing_is_shown() {
    let mut snapshot = busy();
    snapshot.sharing.as_mut().unwrap().mode = Mode::Off;
    let output = screen(&view(Some(snapshot)), 80, 24).to_string();
    assert!(output.contains("peers    none: sharing is off"), "{output}");
    assert!(!output.contains("MiB out"), "{output}");
}

#[test]
fn coordinator_unreachable() {
    let mut snapshot = busy();
    snapshot.coordinator.is_connected = false;
    snapshot.credit = Credit::default();
    insta::assert_snapshot!(screen(&view(Some(snapshot)), 80, 24));
}

/// A worker with two projects.
fn with_two_projects() -> Snapshot {
    let mut snapshot = busy();
    let offline = Coordinator { is_connected: false, ..snapshot.coordinator.clone() };
    let project = |name: &str, share, coordinator| ProjectSummary {
        name: name.to_owned(),
        title: String::new(),
        science: Vec::new(),
        preview: None,
        share,
        coordinator,
        slots: 1,
        units: 3,
        computed_ms: 93_000,
        credit: snapshot.credit,
        ..ProjectSummary::default()
    };
    snapshot.projects =
        vec![project("primes", 3, snapshot.coordinator.clone()), project("stars", 1, offline)];
    for (slot, name) in snapshot.slots.iter_mut().zip(["primes", "stars"]) {
        slot.work.as_mut().unwrap().project = name.to_owned();
    }
    snapshot
}

#[test]
fn two_projects() {
    insta::assert_snapshot!(screen(&view(Some(with_two_projects())), 80, 30));
    insta::assert_snapshot!(screen(&view(Some(with_two_projects())), 130, 30));
}

#[test]
fn just_started() {
    insta::assert_snapshot!(screen(&view(Some(Snapshot::default())), 80, 24));
    insta::assert_snapshot!(screen(&view(None), 40, 5));
}

#[test]
fn overflowing_slots_are_counted_and_scrollable() {
    let mut snapshot = busy();
    snapshot.slots = (0..16).map(|number| work(number, "mersenne", 500_000)).collect();
    let mut view = view(Some(snapshot));
    let output = screen(&view, 80, 24).to_string();
    assert!(output.contains("and 14 more"), "{output}");
    view.scroll(14);
    let output = screen(&view, 80, 24).to_string();
    assert!(output.contains(" 15 ") && !output.contains("arrow keys"), "{output}");
    view.scroll(100);
    assert_eq!(view.scroll, 15);
    view.scroll(-100);
    assert_eq!(view.scroll, 0);
}

#[test]
fn notice_expires_and_key_help_returns() {
    let mut view = view(Some(busy()));
    view.show_notice("paused: you paused the worker");
    let footer = |view: &View| screen(view, 80, 24).to_string().lines().last().unwrap().to_owned();
    assert!(footer(&view).contains("paused: you paused the worker"));
    for _ in 0..NOTICE_SNAPSHOTS {
        view.update(busy());
    }
    assert!(footer(&view).contains("p pause"));
}

#[test]
fn control_codes_in_job_names_are_replaced() {
    let mut snapshot = busy();
    snapshot.slots[0].work.as_mut().unwrap().job = "a\x1b[2Jb".to_owned();
    let output = screen(&view(Some(snapshot)), 80, 24).to_string();
    assert!(!output.contains('\x1b') && output.contains("a\u{fffd}[2Jb"), "{output}");
}

#[test]
fn colours_are_used_only_when_enabled() {
    let coloured = |has_colour| {
        let view = View { theme: Theme { has_colour }, ..view(Some(paused())) };
        let backend = screen(&view, 80, 24);
        let cells = backend.buffer().content().iter();
        cells.filter(|cell| cell.fg != Color::Reset || cell.bg != Color::Reset).count()
    };
    assert_eq!(coloured(false), 0);
    assert!(coloured(true) > 100);
}

#[test]
fn any_size_is_drawn() {
    for (width, height) in [(1, 1), (10, 3), (39, 9), (80, 6), (300, 100)] {
        assert!(!screen(&view(Some(busy())), width, height).to_string().is_empty());
        assert!(!screen(&view(Some(with_two_projects())), width, height).to_string().is_empty());
    }
}

#[test]
fn the_newest_notice_of_all_projects_is_shown() {
    let site = |[day, text]: [&str; 2]| {
        let notices = vec![Notice { day: day.to_owned(), text: text.to_owned() }];
        SiteSummary { notices, ..SiteSummary::default() }
    };
    let sites = [["2026-11-01", "Launch"], ["2026-11-20", "A record"]].map(site).into();
    let output = screen(&view(Some(Snapshot { sites, ..busy() })), 80, 24).to_string();
    assert!(output.contains("2026-11-20  A record") && !output.contains("Launch"), "{output}");
}

#[test]
fn last_error_is_shown_with_its_age() {
    let at_ms = busy().at_ms - 5_000;
    let message = "the disk is full".to_owned();
    let last_error = Some(manyhands_worker::control::snapshot::LastError { at_ms, message });
    let output = screen(&view(Some(Snapshot { last_error, ..busy() })), 80, 24).to_string();
    assert!(output.contains("last error, 5 s ago: the disk is full"), "{output}");
}
