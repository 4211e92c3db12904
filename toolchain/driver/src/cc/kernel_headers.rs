//! Gives a program this machine's Linux kernel headers, so that code which never runs compiles.
//!
//! Feature tests do not get them, so that a build prefers its portable code.

use std::ffi::OsString;
use std::path::Path;

use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::staging::create_once;

use crate::compiler::cache;
use crate::download::files::shell;

const FOLDERS: [&str; 3] = ["linux/", "asm/", "asm-generic/"];

/// Links only these folders, because the machine's other headers do not match our libraries.
const LINK: &str = r#"for it in /usr/include/linux /usr/include/asm-generic /usr/include/asm \
    "/usr/include/$(uname -m)-linux-gnu/asm"; do
    [ ! -d "$it" ] || [ -e "${it##*/}" ] || ln -s "$it" .
done
test -d linux"#;

/// The options that add the headers, if `header` is one of them.
pub(crate) fn for_missing_header(header: &str, args: &[OsString]) -> Option<Vec<OsString>> {
    if !FOLDERS.iter().any(|it| header.starts_with(it)) || is_feature_test(args) {
        return None;
    }
    let fill = |staging: &Path| shell(LINK, &[], staging).map(|()| staging.to_owned());
    let folder = create_once(cache().ok()?.join("kernel-headers"), |_, it| it.to_string(), fill);
    Some(vec!["-idirafter".into(), folder.ok()?.into()])
}
