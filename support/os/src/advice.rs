//! Messages for I/O errors that tell the user what is wrong and what to do.

use std::io::{Error, ErrorKind};

#[doc(hidden)]
pub use self::describe as own_words;

/// Describes an error from accessing a file or folder. The caller prints the path before it.
#[must_use]
pub fn file(error: &Error) -> String {
    const SHARING_VIOLATION: i32 = 32;
    let advice = match error.kind() {
        _ if cfg!(windows) && error.raw_os_error() == Some(SHARING_VIOLATION) => {
            "another program has this file open; close it there, then try again"
        }
        ErrorKind::NotFound => "not found; check the path",
        ErrorKind::IsADirectory => "this is a folder; specify a file",
        ErrorKind::NotADirectory => "part of this path is a file, not a folder; check the path",
        ErrorKind::AlreadyExists => "a file with this name already exists; choose another name",
        ErrorKind::PermissionDenied => "permission denied; check the owner and access rights",
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            "no space left on the disk; free some, then try again"
        }
        ErrorKind::ReadOnlyFilesystem => "the disk is read-only; choose a folder on another disk",
        ErrorKind::InvalidData => "not UTF-8 text; check that this is the right file",
        _ => return describe(error),
    };
    if has_custom_message(error) { error.to_string() } else { advice.to_owned() }
}

/// Like [`file()`], for a file that is being created or written.
#[must_use]
pub fn new_file(error: &Error) -> String {
    match error.kind() {
        ErrorKind::NotFound => "the parent folder does not exist; create it first".to_owned(),
        _ => file(error),
    }
}

/// Describes an error from binding a socket. The caller prints the address before it.
#[must_use]
pub fn listen(error: &Error) -> String {
    let advice = match error.kind() {
        ErrorKind::AddrInUse => {
            "address in use; stop the program that listens there, or choose another port"
        }
        ErrorKind::AddrNotAvailable => {
            "not an address of this machine; use 0.0.0.0 to listen on all interfaces"
        }
        ErrorKind::PermissionDenied => "permission denied; use a port above 1023, or run as root",
        _ => return describe(error),
    };
    advice.to_owned()
}

/// Describes an error from connecting to a server. The caller prints the address before it.
#[must_use]
pub fn dial(error: &Error) -> String {
    match error.kind() {
        ErrorKind::ConnectionRefused => {
            "connection refused; check the address, and that the server is running".to_owned()
        }
        _ => format!("{}; check the address and the network", describe(error)),
    }
}

/// Replaces a parse error message of the standard library with a hint on what to write.
#[must_use]
pub fn value(message: &str) -> String {
    let hint = match message {
        "invalid socket address syntax" => "expected IP:PORT, such as 127.0.0.1:7654",
        "invalid digit found in string" => "expected a whole number",
        _ => message,
    };
    hint.to_owned()
}

/// Returns the error's message. An OS error is lower-cased and loses its `(os error N)` suffix.
#[must_use]
pub fn describe(error: &Error) -> String {
    let text = error.to_string();
    let Some((message, _)) = text.split_once(" (os error ") else { return text };
    let mut message = message.to_owned();
    if let Some(first) = message.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    message
}

/// Whether the error has a custom message. `tempfile`'s does not count: it only adds the path of a
/// temporary file, which means nothing to the user.
fn has_custom_message(error: &Error) -> bool {
    error.get_ref().is_some_and(|inner| !inner.to_string().contains(") at path \""))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::net::{SocketAddr, TcpListener, TcpStream};

    use super::*;
    use crate::disk;

    #[test]
    fn file_errors_include_advice() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        fs::write(path("bytes"), [0xff, 0xfe, 0xff]).unwrap();
        assert_eq!(file(&fs::read(path("gone")).unwrap_err()), "not found; check the path");
        // Windows has no specific error codes for these two cases.
        if cfg!(unix) {
            assert_eq!(
                file(&fs::read(dir.path()).unwrap_err()),
                "this is a folder; specify a file"
            );
            let inside = fs::read(path("bytes/file")).unwrap_err();
            assert!(file(&inside).starts_with("part of this path is a file"));
        }
        assert!(
            file(&fs::read_to_string(path("bytes")).unwrap_err()).starts_with("not UTF-8 text")
        );
        // `replace` fails while creating its temporary file.
        let error = disk::replace(&path("gone/file"), b"").unwrap_err();
        assert_eq!(new_file(&error), "the parent folder does not exist; create it first");
    }

    #[test]
    fn socket_errors_include_advice() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let error = TcpListener::bind(address).unwrap_err();
        assert!(listen(&error).starts_with("address in use; stop the program"), "{error}");
        drop(listener);
        let error = TcpStream::connect(address).unwrap_err();
        assert!(dial(&error).starts_with("connection refused; check the address"), "{error}");
    }

    #[test]
    fn parse_errors_name_the_expected_format() {
        let address = "localhost".parse::<SocketAddr>().unwrap_err();
        assert!(value(&address.to_string()).starts_with("expected IP:PORT"));
        assert_eq!(value(&"x".parse::<u64>().unwrap_err().to_string()), "expected a whole number");
    }

    #[test]
    fn other_errors_keep_their_message_without_the_os_code() {
        let custom = Error::new(ErrorKind::InvalidData, "line 3 is UTF-16");
        assert_eq!(file(&custom), "line 3 is UTF-16");
        let os_error = Error::from_raw_os_error(5);
        assert!(!file(&os_error).is_empty() && !file(&os_error).contains("os error"), "{os_error}");
    }
}
