//! The top-level help. Its short form has only the commands that a newcomer needs.

pub(crate) const COLUMNS: usize = 80;

/// Where the descriptions of commands start.
const MARGIN: usize = 15;

const FIRST: (&str, &str) = ("Start here", "demo worker join check submit watch fetch");

/// The other headings, each with its commands.
const GROUPS: [(&str, &str); 7] = [
    ("Prepare a program", "doctor download cc python import image run key"),
    ("Look into jobs", "jobs units logs why graph report notify site"),
    ("Manage jobs", "hold release adjust cancel retry delete"),
    ("Verify results", "receipt verify recipients ledger"),
    ("Watch your machine's worker", "top peers"),
    (
        "Operate a grid",
        "coordinator invite invites hosts host scientists scientist revoke log project evidence",
    ),
    ("Other commands", "update completions help"),
];

/// Replaces the command's flat list of subcommands by groups.
pub(crate) fn grouped(command: clap::Command) -> clap::Command {
    let first = group(&command, FIRST);
    let others: String = GROUPS.map(|it| group(&command, it) + "\n").concat();
    command
        .help_template(format!(
            "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{first}\n\
             Options:\n{{options}}{{after-help}}"
        ))
        .after_help("`manyhands --help` lists all commands.")
        .after_long_help(format!(
            "{others}Example: manyhands demo\n\n\
             Exit codes: 0 success, 1 failure, 2 invalid usage or input."
        ))
}

fn group(command: &clap::Command, (heading, names): (&str, &str)) -> String {
    let mut text = format!("{heading}:\n");
    for name in names.split(' ') {
        let about = match command.find_subcommand(name) {
            Some(subcommand) => subcommand.get_about().map(ToString::to_string).unwrap_or_default(),
            None => "Show this help, or the help of a command".to_owned(),
        };
        let mut line = format!("  {name:<0$}", MARGIN - 3);
        for word in about.split(' ') {
            if line.chars().count() + 1 + word.chars().count() >= COLUMNS {
                text += &(std::mem::replace(&mut line, " ".repeat(MARGIN - 1)) + "\n");
            }
            line = line + " " + word;
        }
        text += &(line + "\n");
    }
    text
}
