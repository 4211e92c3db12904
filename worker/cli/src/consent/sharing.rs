//! Asks once, after consent, which peers may exchange inputs, and saves the choice.

use manyhands_console::failure::Failure;
use manyhands_console::prompt::read_line;
use manyhands_worker::config::{Config, Mode};
use manyhands_worker::set_preference;

const QUESTION: &str = "\
Workers can exchange large inputs to reduce the coordinator's load. Share them with:
  off   no other workers
  lan   workers on your local network
  full  all volunteers of the project, who then see your network address
off, lan or full? [lan] ";

/// Prompts until the answer is valid or empty. Applies it to `config` and to the settings file.
pub(crate) fn choose(config: &mut Config) -> Result<(), Failure> {
    let choice = loop {
        let answer = read_line(QUESTION)?.unwrap_or_default();
        match (answer.trim(), mode(answer.trim())) {
            ("", _) => break Mode::default(),
            (_, Ok(choice)) => break choice,
            (_, Err(_)) => {}
        }
    };
    config.sharing.mode = choice;
    set_preference(config, "peers.mode", choice.word()).map_err(Failure::failed)
}

/// Reads `off`, `lan` or `full`.
pub(crate) fn mode(text: &str) -> Result<Mode, String> {
    let modes = [Mode::Off, Mode::Lan, Mode::Full];
    let mode = modes.into_iter().find(|mode| mode.word() == text);
    mode.ok_or_else(|| format!("expected off, lan or full, found `{text}`"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modes_are_read_by_their_names() {
        let expected = [Mode::Off, Mode::Lan, Mode::Full];
        assert_eq!(["off", "lan", "full"].map(mode), expected.map(Ok));
        assert_eq!(mode("all"), Err("expected off, lan or full, found `all`".to_owned()));
    }
}
