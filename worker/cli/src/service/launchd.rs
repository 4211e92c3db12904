//! The launchd agent for macOS. It follows the manual, but has not been tested on a Mac.

use std::path::Path;

use manyhands_console::failure::Failure;

use super::definition::{DATA_MARKER, MARKER, Service, ServicePaths, command, path_text};

const LABEL: &str = "org.manyhands.worker";

pub(super) fn user_service(home: &Path, user: u32) -> Result<Service, Failure> {
    let home = std::path::absolute(home)?;
    let file = home.join("Library/LaunchAgents").join(format!("{LABEL}.plist"));
    let domain = format!("gui/{user}");
    Ok(Service {
        native: None,
        settings: home.join(".config/manyhands/worker-service.toml"),
        data: None,
        manager_folder: None,
        start: vec![command(&["launchctl", "bootstrap", &domain, path_text(&file)?])],
        stop: vec![command(&["launchctl", "bootout", &format!("{domain}/{LABEL}")])],
        reload: Vec::new(),
        note: Some("macOS support is untested; the worker logs to service.log in its data folder"),
        inaccessible: &[],
        describe: agent,
        file,
    })
}

/// A property list, see launchd.plist(5).
///
/// Every process type except `Interactive` is throttled, and excluded from the performance cores of
/// Apple silicon. Slots lower their own priority instead. `SuccessfulExit` restarts the worker
/// after an error or a crash, but not after `manyhands worker finish`.
fn agent(paths: &ServicePaths<'_>) -> Result<String, Failure> {
    let [program, settings, data] = paths.xml_escaped()?;
    Ok(format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<!-- {MARKER} -->
<!-- {DATA_MARKER}{data} -->
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN"
    "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
    <key>Label</key><string>{LABEL}</string>
    <key>ProgramArguments</key>
    <array>
        <string>{program}</string>
        <string>worker</string>
        <string>--config</string><string>{settings}</string>
        <string>--data</string><string>{data}</string>
    </array>
    <key>RunAtLoad</key><true/>
    <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
    <key>ThrottleInterval</key><integer>60</integer>
    <key>ProcessType</key><string>Interactive</string>
    <key>LowPriorityIO</key><true/>
    <key>StandardOutPath</key><string>{data}/service.log</string>
    <key>StandardErrorPath</key><string>{data}/service.log</string>
    <key>ExitTimeOut</key><integer>60</integer>
</dict>
</plist>
"#
    ))
}

#[cfg(test)]
mod tests {
    use super::super::definition;
    use super::*;

    #[test]
    fn plist_contains_paths_and_marker() {
        let paths = ServicePaths {
            program: Path::new("/opt/a&b/manyhands"),
            settings: Path::new("/Users/ada/w.toml"),
            data: Path::new("/Users/ada/data"),
        };
        let text = agent(&paths).unwrap();
        assert!(text.contains("<string>/opt/a&amp;b/manyhands</string>"), "{text}");
        assert!(text.contains("<string>/Users/ada/data/service.log</string>"), "{text}");
        assert!(definition::is_generated(&text));
        assert_eq!(definition::data_folder(&text), Some("/Users/ada/data"));
    }

    #[test]
    fn agent_uses_the_users_gui_domain() {
        let service = user_service(Path::new("/Users/ada"), 501).unwrap();
        assert!(service.file.ends_with("Library/LaunchAgents/org.manyhands.worker.plist"));
        assert!(service.stop[0][2].starts_with("gui/501/"));
    }
}
