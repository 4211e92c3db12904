//! Tests of the project list.

use super::*;
use crate::state_files::StateFiles;

fn invite(seed: u8) -> Invite {
    let key = crate::testing::identity(seed).public_key();
    format!("manyhands://127.0.0.1:{}/#{key}.s3cret", 100 + u16::from(seed)).parse().unwrap()
}

fn configured(seed: u8, name: &str, share: u32) -> ProjectConfig {
    ProjectConfig { invite: invite(seed), share, name: name.to_owned(), native: None }
}

fn current(list: &ProjectList) -> Vec<String> {
    list.current().map(ListedProject::title).collect()
}

#[test]
fn settings_remove_only_their_own_projects() {
    let dir = tempfile::tempdir().unwrap();
    ProjectList::edit(dir.path(), |list| list.join(&invite(1), Origin::Command)).unwrap();
    let mut list = ProjectList::read(dir.path()).unwrap();
    list.start_with(&[configured(2, "two", 1), configured(3, "three", 1)]);
    assert_eq!(current(&list), ["127.0.0.1:101", "two", "three"]);
    list.start_with(&[configured(3, "three", 1)]);
    assert_eq!(current(&list), ["127.0.0.1:101", "three"]);
    list.start_with(&[configured(2, "two", 1)]);
    assert_eq!(current(&list), ["127.0.0.1:101", "two"]);
    let has_token: Vec<bool> = list.all().map(|it| it.invite.token().is_some()).collect();
    assert_eq!(has_token, [true, false, false], "a token in the settings stays there");
}

#[test]
fn the_latest_share_applies() {
    let dir = tempfile::tempdir().unwrap();
    let (mut list, key) = (ProjectList::read(dir.path()).unwrap(), coordinator_name(&invite(1)));
    list.start_with(&[configured(1, "", 3)]);
    list.change(&key, ProjectChange::Share(7)).unwrap();
    list.start_with(&[configured(1, "", 3)]);
    assert_eq!(list.get(&key).unwrap().share(), 7);
    list.start_with(&[configured(1, "", 2)]);
    assert_eq!(list.get(&key).unwrap().share(), 2);
    let too_large = list.change(&key, ProjectChange::Share(SHARE_MAX + 1));
    assert!(matches!(too_large, Err(ListError::Share)));
}

#[test]
fn project_cannot_take_a_name_that_the_owner_gave_another() {
    let dir = tempfile::tempdir().unwrap();
    let mut list = ProjectList::read(dir.path()).unwrap();
    list.start_with(&[configured(1, "", 1), configured(2, "stars", 1), configured(3, "", 1)]);
    list.projects[0].own_name = "Stars".to_owned();
    list.projects[2].own_name = "Primes".to_owned();
    let find = |list: &ProjectList, name: &str| list.find(name).map(ListedProject::address);
    let key = coordinator_name(&invite(1));
    for (name, port) in [("Stars", 102), ("primes", 103), (&key[..8], 101), ("127.0.0.1:101", 101)]
    {
        assert_eq!(find(&list, name).unwrap(), format!("127.0.0.1:{port}"), "{name}");
    }
    for name in ["", "moon", &key[..7]] {
        assert!(matches!(find(&list, name), Err(ListError::Unknown { .. })), "{name}");
    }
    list.projects[0].own_name = "primes".to_owned();
    assert!(matches!(find(&list, "primes"), Err(ListError::Ambiguous { .. })));
}

#[test]
fn project_of_a_release_without_a_list_is_found() {
    let dir = tempfile::tempdir().unwrap();
    StateFiles::new(dir.path().to_owned()).write_address(&invite(1));
    ProjectList::edit(dir.path(), |list| list.join(&invite(2), Origin::Command)).unwrap();
    let list = ProjectList::read(dir.path()).unwrap();
    assert_eq!(current(&list), ["127.0.0.1:101", "127.0.0.1:102"]);
}

#[test]
fn concurrent_changes_are_all_kept_up_to_the_limit() {
    let dir = tempfile::tempdir().unwrap();
    let join = |seed| ProjectList::edit(dir.path(), |it| it.join(&invite(seed), Origin::Command));
    std::thread::scope(|scope| {
        (0..16).for_each(|seed| drop(scope.spawn(move || join(seed).unwrap())));
    });
    assert_eq!(ProjectList::read(dir.path()).unwrap().current().count(), 16);
    assert!(matches!(join(16), Err(ListError::Full)));
    join(3).unwrap();
}
