//! Platform-specific file permissions, and the encoding of paths in messages to slots.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

pub(crate) use self::system::{
    PRIVATE_DETAIL, check_name, decode_path, encode_path, exposed_mode, give_to_owner_of,
};
#[cfg(unix)]
use self::unix as system;
#[cfg(windows)]
use self::windows as system;
