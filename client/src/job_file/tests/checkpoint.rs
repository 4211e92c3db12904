//! Tests which jobs run the resumable form of their module.

use manyhands_core::job::requirement::Kind;
use manyhands_passes::resumable;

use super::{COMMAND, Folder};

fn kind(folder: &Folder, rest: &str) -> Kind {
    folder.job(rest).unwrap().manifest.draft().app.kind
}

fn resumable_by_default(text: &str) -> Folder {
    let mut module = wat::parse_str(text).unwrap();
    resumable::mark_as_default(&mut module);
    Folder::new().file("a.wasm", &module)
}

#[test]
fn unmarked_module_is_unchanged_unless_checkpoint_is_true() {
    let folder = Folder::new();
    assert_eq!(folder.job("").unwrap().digest, folder.job("checkpoint = false").unwrap().digest);
    assert_eq!(kind(&folder, ""), Kind::Command);
    assert_eq!(kind(&folder, "checkpoint = true\nkind = \"command\""), Kind::Step);
}

#[test]
fn marked_module_is_resumable_unless_checkpoint_is_false() {
    let folder = resumable_by_default(COMMAND);
    assert_eq!(kind(&folder, ""), Kind::Step);
    assert_eq!(kind(&folder, "checkpoint = false"), Kind::Command);
}

#[test]
fn unsupported_module_is_an_error_only_if_checkpoint_is_true() {
    let folder = resumable_by_default(
        r#"(module (memory (export "memory") 1) (data "a")
            (func (export "_start") (data.drop 0)))"#,
    );
    assert_eq!(kind(&folder, ""), Kind::Command);
    let error = folder.job("checkpoint = true").unwrap_err().to_string();
    assert!(error.contains("cannot be made resumable") && error.contains("DataDrop"), "{error}");
}

#[test]
fn long_cpu_limit_without_the_key_gets_a_hint() {
    let hints = |rest| Folder::new().job(rest).unwrap().warnings().concat();
    assert!(hints("limits.cpu = \"10 h\"").contains("`checkpoint = true`"));
    for rest in ["", "limits.cpu = \"1 min\"", "checkpoint = false\nlimits.cpu = \"10 h\""] {
        assert_eq!(hints(rest), "", "{rest}");
    }
}

/// The digests are those that a build of commit 0910225 prints.
#[test]
fn module_of_an_earlier_compiler_keeps_its_manifest() {
    for (guest, digest) in [
        ("graphs", "9b7e24cc0b468b98d5a4c1b7a3600c93dfd7f3610a294a92b90a2bf88e456aad"),
        ("throws-older", "8cbc20334265873b6d8a105008070a41dfde39cd14985d67151aef25cd321a3a"),
        ("tour-rust", "dd15405a43429cc0cb09bf8fba66801ea9776344501f4bfed455b131539af471"),
    ] {
        let path = format!("{}/../sandbox/guests/{guest}.wasm", env!("CARGO_MANIFEST_DIR"));
        let mut module = std::fs::read(path).unwrap();
        resumable::mark_as_default(&mut module);
        let job = Folder::new().file("a.wasm", &module).job("").unwrap();
        assert_eq!(job.digest.to_string(), digest, "{guest}");
    }
}
