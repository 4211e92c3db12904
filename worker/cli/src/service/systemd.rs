//! Generates systemd units from the template in `deploy/`.

use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;

use super::definition::{
    DATA_MARKER, MARKER, Service, ServicePaths, command, inside_home, path_text,
};

/// The system unit. A user unit omits some of its paragraphs.
const UNIT: &str = include_str!("../../../../deploy/systemd/manyhands-worker.service");
/// Relaxes the unit as far as native jobs need.
const NATIVE: &str = include_str!("../../../../deploy/systemd/native.conf");

/// The comment that starts each of the template's system-only paragraphs.
const SYSTEM_ONLY: &str = "# System service only:";
/// The paths in the template, which are substituted.
const PROGRAM: &str = "/usr/local/bin/manyhands ";
const SETTINGS: &str = "/etc/manyhands/worker.toml";

const NAME: &str = "manyhands-worker.service";
/// Folders that the unit hides from the worker, by `ProtectHome` and `PrivateTmp`.
const INACCESSIBLE: [&str; 5] = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];

pub(super) fn system_service() -> Service {
    Service {
        file: Path::new("/etc/systemd/system").join(NAME),
        native: Some(native_drop_in("/etc/systemd/system".as_ref())),
        settings: SETTINGS.into(),
        data: Some("/var/lib/manyhands-worker".into()),
        manager_folder: Some("/run/systemd/system".into()),
        start: vec![
            command(&["systemctl", "daemon-reload"]),
            command(&["systemctl", "enable", "--now", NAME]),
        ],
        stop: vec![command(&["systemctl", "disable", "--now", NAME])],
        reload: vec![command(&["systemctl", "daemon-reload"])],
        note: None,
        inaccessible: &INACCESSIBLE,
        describe: system_unit,
    }
}

/// Restarts the system service, if it is running.
pub(super) fn restart_system_service() -> Vec<String> {
    command(&["systemctl", "try-restart", NAME])
}

pub(super) fn user_service(config_home: &Path) -> Result<Service, Failure> {
    let config_home: PathBuf = std::path::absolute(config_home)?;
    Ok(Service {
        file: config_home.join("systemd/user").join(NAME),
        native: Some(native_drop_in(&config_home.join("systemd/user"))),
        settings: config_home.join("manyhands/worker-service.toml"),
        data: None,
        manager_folder: Some("/run/systemd/system".into()),
        start: vec![
            command(&["systemctl", "--user", "daemon-reload"]),
            command(&["systemctl", "--user", "enable", "--now", NAME]),
        ],
        stop: vec![command(&["systemctl", "--user", "disable", "--now", NAME])],
        reload: vec![command(&["systemctl", "--user", "daemon-reload"])],
        note: Some("the worker stops when you log out, unless you run `loginctl enable-linger`"),
        inaccessible: &[],
        describe: user_unit,
    })
}

fn native_drop_in(units: &Path) -> (PathBuf, String) {
    let body = NATIVE.find("[Service]").map_or(NATIVE, |start| &NATIVE[start..]);
    (units.join(format!("{NAME}.d/native.conf")), format!("# {MARKER}\n{body}"))
}

fn system_unit(paths: &ServicePaths<'_>) -> Result<String, Failure> {
    let program = format!("{} ", quoted(path_text(paths.program)?));
    // systemd takes the rest of this line literally, so the path must not be quoted.
    let settings = path_text(paths.settings)?.replace('%', "%%");
    let unit = body().replace(PROGRAM, &program).replace(SETTINGS, &settings);
    Ok(format!("{}{unit}", header(paths)?))
}

fn user_unit(paths: &ServicePaths<'_>) -> Result<String, Failure> {
    let quote = |path| quoted_path(path, std::env::home_dir().as_deref());
    // No `--yes`: the user consents during installation, and can withdraw later.
    let start = format!(
        "[Service]\nExecStart={} worker --config {} --data {}\n",
        quote(paths.program)?,
        quote(paths.settings)?,
        quote(paths.data)?
    );
    let paragraphs = body().split("\n\n");
    let user_paragraphs: Vec<&str> = paragraphs.filter(|it| !it.starts_with(SYSTEM_ONLY)).collect();
    let unit = user_paragraphs.join("\n\n");
    let unit = unit.replace("[Service]\n", &start);
    let unit = unit.replace("WantedBy=multi-user.target", "WantedBy=default.target");
    Ok(format!("{}{unit}", header(paths)?))
}

/// The template without its header, which explains manual installation.
fn body() -> &'static str {
    UNIT.find("[Unit]").map_or(UNIT, |start| &UNIT[start..])
}

fn header(paths: &ServicePaths<'_>) -> Result<String, Failure> {
    Ok(format!("# {MARKER}\n# {DATA_MARKER}{}\n", path_text(paths.data)?))
}

/// Quotes a command-line argument according to systemd.service(5).
fn quoted(argument: &str) -> String {
    let escaped = argument.replace('\\', "\\\\").replace('"', "\\\"");
    format!("\"{}\"", escaped.replace('%', "%%").replace('$', "$$"))
}

/// Quotes a path, using `%h` for the home folder so that the path stays valid if that folder moves.
fn quoted_path(path: &Path, home: Option<&Path>) -> Result<String, Failure> {
    Ok(match inside_home(path, home) {
        Some(inside) => quoted(path_text(inside)?).replacen('"', "\"%h/", 1),
        None => quoted(path_text(path)?),
    })
}

#[cfg(test)]
mod tests {
    use super::super::definition;
    use super::*;

    const PATHS: fn(&'static str) -> ServicePaths<'static> = |program| ServicePaths {
        program: Path::new(program),
        settings: Path::new("/home/ada/a b/worker.toml"),
        data: Path::new("/home/ada/100%"),
    };

    #[test]
    fn system_unit_with_default_paths_matches_template() {
        let paths = ServicePaths {
            program: Path::new("/usr/local/bin/manyhands"),
            settings: Path::new(SETTINGS),
            data: Path::new("/var/lib/manyhands-worker"),
        };
        let unit = system_unit(&paths).unwrap();
        let unit = unit.replace("\"/usr/local/bin/manyhands\"", "/usr/local/bin/manyhands");
        assert_eq!(unit.strip_prefix(&header(&paths).unwrap()), Some(body()));
    }

    #[test]
    fn system_unit_substitutes_paths() {
        let unit = system_unit(&PATHS("/opt/m h/manyhands")).unwrap();
        assert!(unit.contains(
            "\nExecStart=\"/opt/m h/manyhands\" worker --yes --config ${CREDENTIALS_DIRECTORY}/"
        ));
        assert!(unit.contains("\nLoadCredential=worker.toml:/home/ada/a b/worker.toml\n"));
        assert!(!unit.contains("/usr/local/bin") && !unit.contains(SETTINGS));
        let check = |program: &str| system_service().check_program(Path::new(program));
        assert!(check("/home/ada/manyhands").is_err(), "the service cannot access /home");
        assert!(check("/opt/home/manyhands").is_ok());
    }

    #[test]
    fn user_unit_omits_privileged_settings() {
        let unit = user_unit(&PATHS("/home/ada/bin/many$hands")).unwrap();
        let start = "\n[Service]\nExecStart=\"/home/ada/bin/many$$hands\" worker --config \
                     \"/home/ada/a b/worker.toml\" --data \"/home/ada/100%%\"\n";
        assert!(unit.contains(start), "{unit}");
        for forbidden in
            ["--yes", "DynamicUser", "Protect", "Private", "network-online", "multi-user"]
        {
            assert!(!unit.contains(forbidden), "{forbidden}: {unit}");
        }
        for required in [
            "Nice=19",
            "NoNewPrivileges=yes",
            "KillMode=mixed",
            "Delegate=",
            "Slice=-.slice",
            "default.target",
        ] {
            assert!(unit.contains(required), "{required}: {unit}");
        }
        assert_eq!(unit.matches("ExecStart=").count(), 1);
    }

    #[test]
    fn paths_in_home_use_the_home_specifier() {
        let quote = |path, home| quoted_path(Path::new(path), Some(Path::new(home))).unwrap();
        assert_eq!(quote("/home/ada/a b/100%", "/home/ada"), "\"%h/a b/100%%\"");
        assert_eq!(quote("/home/adam/x", "/home/ada"), "\"/home/adam/x\"");
        assert_eq!(quote("/opt/x", "/"), "\"/opt/x\"");
    }

    #[test]
    fn unit_contains_marker_and_data_folder() {
        let unit = user_unit(&PATHS("/bin/manyhands")).unwrap();
        assert!(definition::is_generated(&unit) && !definition::is_generated(UNIT));
        assert_eq!(definition::data_folder(&unit), Some("/home/ada/100%"));
    }
}
