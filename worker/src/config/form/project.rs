//! Adds a project to the text of a settings file.

use std::path::Path;

use manyhands_proto::invite::Invite;
use toml_edit::{ArrayOfTables, DocumentMut, InlineTable, Item, Value, value};

use super::edit;
use crate::config::{PROJECTS_MAX, RawConfig};
use crate::data_folder::coordinator_name;

/// Returns the text with `invite` added or replaced, and with `nickname` set if there is one.
pub(crate) fn add_project(
    text: &str,
    path: &Path,
    invite: &Invite,
    nickname: Option<&str>,
) -> Result<String, String> {
    let raw = RawConfig::parse(text, path).map_err(|error| error.to_string())?;
    let mut invites = raw.invites();
    let existing = invites.iter().position(|it| coordinator_name(it) == coordinator_name(invite));
    match existing {
        Some(index) => invites[index] = invite.clone(),
        None if invites.len() < PROJECTS_MAX => invites.push(invite.clone()),
        None => return Err(format!("a machine can join at most {PROJECTS_MAX} projects")),
    }
    // `invite` cannot be combined with `[[project]]`, so it becomes the first project.
    let mut text = edit::set(text, &[], "invite", None)?;
    if let Some(nickname) = nickname {
        text = edit::set(&text, &[], "nickname", Some(nickname.into()))?;
    }
    let mut document: DocumentMut = text.parse().map_err(|error| format!("{error}"))?;
    let projects = document.entry("project").or_insert(Item::ArrayOfTables(ArrayOfTables::new()));
    for (index, invite) in invites.iter().enumerate() {
        if projects.get(index).is_none() {
            match projects {
                Item::ArrayOfTables(tables) => tables.push(Default::default()),
                Item::Value(Value::Array(array)) => array.push(InlineTable::new()),
                _ => {}
            }
        }
        let entry = &mut projects[index]["invite"];
        let invite = invite.to_string();
        if entry.as_str() != Some(&invite) {
            *entry = value(invite);
        }
    }
    Ok(document.to_string())
}

#[cfg(test)]
mod tests {

    use super::*;

    fn invite(seed: u8, address: &str) -> Invite {
        let key = crate::testing::identity(seed).public_key();
        format!("manyhands://{address}/#{key}").parse().unwrap()
    }

    fn add(text: &str, invite: &Invite) -> (String, RawConfig) {
        let path = Path::new("settings.toml");
        let text = add_project(text, path, invite, Some("attic \"2\"")).unwrap();
        let raw = RawConfig::parse(&text, path).unwrap();
        assert_eq!(raw.nickname.as_deref(), Some("attic \"2\""));
        (text, raw)
    }

    #[test]
    fn adding_a_project_preserves_the_rest_of_the_file() {
        let old = invite(1, "a:1");
        let new = invite(2, "b:1");
        for project in [
            format!("invite = '{old}'"),
            format!("project = [{{ invite = '{old}' }}]"),
            format!("[[project]]\ninvite = '{old}'"),
        ] {
            let before = format!("# mine\nslots = 2\n{project}\n[limits]\nyields = false # kept\n");
            let (text, raw) = add(&before, &new);
            assert_eq!(raw.invites(), [old.clone(), new.clone()], "{text}");
            assert_eq!((raw.invite, raw.limits.yields), (None, Some(false)), "{text}");
            assert!(text.starts_with("# mine\nslots = 2\n") && text.contains("# kept"), "{text}");
        }
    }

    #[test]
    fn known_project_gets_the_new_invite_and_keeps_its_share() {
        let before = format!("[[project]]\ninvite = '{}'\nshare = 3\n", invite(1, "a:1"));
        let (_, raw) = add(&before, &invite(1, "moved:2"));
        assert_eq!(raw.invites(), [invite(1, "moved:2")]);
        assert_eq!(raw.project[0].share, Some(3));
    }

    #[test]
    fn seventeenth_project_is_refused() {
        let text = (0..16).fold(String::new(), |text, seed| add(&text, &invite(seed, "a:1")).0);
        let error = add_project(&text, Path::new("s"), &invite(16, "a:1"), None).unwrap_err();
        assert!(error.contains("at most 16"), "{error}");
    }
}
