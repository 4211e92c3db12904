//! Security identifiers and access control lists.

use std::ffi::c_void;
use std::io;
use std::os::windows::io::AsRawHandle as _;
use std::path::Path;
use std::ptr::{null, null_mut};

use windows_sys::Win32::Foundation::{
    ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED, GENERIC_EXECUTE, GENERIC_READ, GENERIC_WRITE,
    HANDLE,
};
use windows_sys::Win32::Security::Authorization::{
    ConvertStringSecurityDescriptorToSecurityDescriptorW, ConvertStringSidToSidW,
    EXPLICIT_ACCESS_W, GRANT_ACCESS, GetNamedSecurityInfoW, GetSecurityInfo, SDDL_REVISION_1,
    SE_FILE_OBJECT, SE_WINDOW_OBJECT, SetEntriesInAclW, SetNamedSecurityInfoW, SetSecurityInfo,
    TRUSTEE_IS_SID, TRUSTEE_W,
};
use windows_sys::Win32::Security::{
    ACCESS_ALLOWED_ACE, ACL, ACL_REVISION, CONTAINER_INHERIT_ACE, DACL_SECURITY_INFORMATION,
    EqualSid, GetAce, GetSecurityDescriptorDacl, GetTokenInformation, INHERIT_ONLY_ACE,
    InitializeAcl, IsWellKnownSid, OBJECT_INHERIT_ACE, OWNER_SECURITY_INFORMATION,
    PROTECTED_DACL_SECURITY_INFORMATION, PSID, SECURITY_ATTRIBUTES, TOKEN_INFORMATION_CLASS,
    TOKEN_QUERY, TOKEN_USER, TokenUser, UNPROTECTED_DACL_SECURITY_INFORMATION,
    WinBuiltinAdministratorsSid, WinLocalSystemSid,
};
use windows_sys::Win32::Storage::FileSystem::{
    CreateDirectoryW, DELETE, FILE_ADD_FILE, FILE_GENERIC_EXECUTE, FILE_GENERIC_READ,
    FILE_GENERIC_WRITE,
};
use windows_sys::Win32::System::SystemServices::ACCESS_ALLOWED_ACE_TYPE;
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

use super::file::long_path;
use super::{LocalMemory, check, check_code, owned, size, wide};

/// A security identifier.
#[derive(Debug)]
pub struct Sid(LocalMemory);

impl Sid {
    /// Parses a string such as `S-1-5-19`.
    pub fn parse(text: &str) -> io::Result<Self> {
        let mut sid = LocalMemory::empty();
        check(unsafe { ConvertStringSidToSidW(wide(text).as_ptr(), &raw mut sid.0) })?;
        Ok(Self(sid))
    }

    pub(super) const fn as_ptr(&self) -> PSID {
        self.0.0
    }
}

/// A security descriptor for a new object.
#[derive(Debug)]
pub(super) struct Descriptor(LocalMemory);

impl Descriptor {
    pub(super) fn parse(sddl: &str) -> io::Result<Self> {
        let (text, mut memory) = (wide(sddl), LocalMemory::empty());
        let convert = ConvertStringSecurityDescriptorToSecurityDescriptorW;
        check(unsafe { convert(text.as_ptr(), SDDL_REVISION_1, &raw mut memory.0, null_mut()) })?;
        Ok(Self(memory))
    }

    /// Valid while `self` lives.
    pub(super) const fn attributes(&self) -> SECURITY_ATTRIBUTES {
        let length = size::<SECURITY_ATTRIBUTES>();
        SECURITY_ATTRIBUTES { nLength: length, lpSecurityDescriptor: self.0.0, bInheritHandle: 0 }
    }
}

/// The access that a SID gets to a folder tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// List folders, and read and map files.
    Read,
    /// Also create, write, rename and delete files, but not folders.
    Write,
}

/// Grants `sid` access to a file or folder tree, unless its ACL already has an entry for `sid`.
///
/// # Errors
/// If the access list cannot be read or changed.
pub fn grant(path: &Path, sid: &Sid, access: Access) -> io::Result<()> {
    const FILES: u32 = OBJECT_INHERIT_ACE;
    const FOLDERS: u32 = CONTAINER_INHERIT_ACE;
    let name = wide(long_path(path));
    let (name, kind, info) = (name.as_ptr(), SE_FILE_OBJECT, DACL_SECURITY_INFORMATION);
    let (mut old, mut descriptor) = (null_mut(), LocalMemory::empty());
    let (no_sid, no_acl) = (null_mut(), null_mut());
    check_code(unsafe {
        let (old, descriptor) = (&raw mut old, &raw mut descriptor.0);
        GetNamedSecurityInfoW(name, kind, info, no_sid, no_sid, old, no_acl, descriptor)
    })?;
    // Without an ACL, as on FAT, all users have access. Setting an ACL rewrites the whole tree, so
    // avoid it if possible.
    // SAFETY: `old` points into `descriptor`.
    if old.is_null() || unsafe { has_allow_entry(old, sid.as_ptr()) } {
        return Ok(());
    }
    let read = FILE_GENERIC_READ | FILE_GENERIC_EXECUTE;
    let mut entries = vec![entry(sid.as_ptr(), read, FILES | FOLDERS)];
    if access == Access::Write {
        entries.push(entry(sid.as_ptr(), FILE_ADD_FILE, FOLDERS));
        entries.push(entry(sid.as_ptr(), FILE_GENERIC_WRITE | DELETE, FILES | INHERIT_ONLY_ACE));
    }
    let new = unsafe { add_entries(old, &entries) }?;
    check_code(unsafe {
        SetNamedSecurityInfoW(name, kind, info, null_mut(), null_mut(), new.0.cast(), null())
    })
}

/// Lets `sid` attach to a window station or desktop.
///
/// # Safety
/// `object` must be a window station or desktop handle, and `sid` must be valid.
pub(super) unsafe fn grant_window_object(object: HANDLE, sid: PSID) -> io::Result<()> {
    let (kind, info) = (SE_WINDOW_OBJECT, DACL_SECURITY_INFORMATION);
    let (mut old, mut descriptor) = (null_mut(), LocalMemory::empty());
    let (no_sid, no_acl) = (null_mut(), null_mut());
    check_code(unsafe {
        let (old, descriptor) = (&raw mut old, &raw mut descriptor.0);
        GetSecurityInfo(object, kind, info, no_sid, no_sid, old, no_acl, descriptor)
    })?;
    if old.is_null() || unsafe { has_allow_entry(old, sid) } {
        return Ok(());
    }
    let rights = GENERIC_READ | GENERIC_WRITE | GENERIC_EXECUTE;
    let new = unsafe { add_entries(old, &[entry(sid, rights, 0)]) }?;
    check_code(unsafe {
        SetSecurityInfo(object, kind, info, null_mut(), null_mut(), new.0.cast(), null())
    })
}

fn entry(sid: PSID, rights: u32, inheritance: u32) -> EXPLICIT_ACCESS_W {
    let trustee =
        TRUSTEE_W { TrusteeForm: TRUSTEE_IS_SID, ptstrName: sid.cast(), ..Default::default() };
    EXPLICIT_ACCESS_W {
        grfAccessPermissions: rights,
        grfAccessMode: GRANT_ACCESS,
        grfInheritance: inheritance,
        Trustee: trustee,
    }
}

/// Copies an ACL and adds `entries`. `old` must be valid.
unsafe fn add_entries(old: *const ACL, entries: &[EXPLICIT_ACCESS_W]) -> io::Result<LocalMemory> {
    let count = u32::try_from(entries.len()).map_err(io::Error::other)?;
    let mut new = null_mut();
    check_code(unsafe { SetEntriesInAclW(count, entries.as_ptr(), old, &raw mut new) })?;
    Ok(LocalMemory(new.cast()))
}

/// Whether an ACL has an allow entry for `sid`. Both pointers must be valid.
unsafe fn has_allow_entry(list: *const ACL, sid: PSID) -> bool {
    (0..unsafe { (*list).AceCount }).any(|index| {
        let mut entry: *mut c_void = null_mut();
        let is_found = unsafe { GetAce(list, index.into(), &raw mut entry) } != 0;
        let entry = entry.cast::<ACCESS_ALLOWED_ACE>();
        // SAFETY: every entry begins with a header, and one of this type continues with a SID.
        is_found
            && unsafe {
                u32::from((*entry).Header.AceType) == ACCESS_ALLOWED_ACE_TYPE
                    && EqualSid((&raw mut (*entry).SidStart).cast(), sid) != 0
            }
    })
}

/// Replaces a file's ACL with the one inherited from its folder.
pub(crate) fn inherit(path: &Path) -> io::Result<()> {
    let name = wide(long_path(path));
    let info = DACL_SECURITY_INFORMATION | UNPROTECTED_DACL_SECURITY_INFORMATION;
    // An ACL must be aligned to four bytes.
    let mut memory = [0_u32; 2];
    let empty = memory.as_mut_ptr().cast::<ACL>();
    check(unsafe { InitializeAcl(empty, size::<[u32; 2]>(), ACL_REVISION) })?;
    let (name, no_sid) = (name.as_ptr(), null_mut());
    match unsafe {
        SetNamedSecurityInfoW(name, SE_FILE_OBJECT, info, no_sid, no_sid, empty, null())
    } {
        // The file system does not support ACLs.
        ERROR_NOT_SUPPORTED | ERROR_INVALID_FUNCTION => Ok(()),
        code => check_code(code),
    }
}

/// Creates a folder with the security descriptor `sddl`, or applies its ACL to an existing folder.
///
/// # Errors
/// If an existing folder fails [`check_owner`], or a system call fails.
pub fn secure_folder(path: &Path, sddl: &str) -> io::Result<()> {
    let (name, descriptor) = (wide(long_path(path)), Descriptor::parse(sddl)?);
    let attributes = descriptor.attributes();
    match check(unsafe { CreateDirectoryW(name.as_ptr(), &raw const attributes) }) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => check_owner(path)?,
        result => return result,
    }
    let (mut is_present, mut list, mut is_default) = (0, null_mut(), 0);
    check(unsafe {
        let (is_present, is_default) = (&raw mut is_present, &raw mut is_default);
        GetSecurityDescriptorDacl(descriptor.0.0, is_present, &raw mut list, is_default)
    })?;
    let info = DACL_SECURITY_INFORMATION | PROTECTED_DACL_SECURITY_INFORMATION;
    let (name, no_sid) = (name.as_ptr(), null_mut());
    check_code(unsafe {
        SetNamedSecurityInfoW(name, SE_FILE_OBJECT, info, no_sid, no_sid, list, null())
    })
}

/// Checks that a file is owned by the administrators, the system or this process's user. This
/// matters because an owner can always change the ACL.
///
/// # Errors
/// If the file has another owner, or is a symbolic link.
pub fn check_owner(path: &Path) -> io::Result<()> {
    let name = wide(long_path(path));
    let (name, kind, info) = (name.as_ptr(), SE_FILE_OBJECT, OWNER_SECURITY_INFORMATION);
    let (mut owner, mut descriptor) = (null_mut(), LocalMemory::empty());
    let (no_sid, no_acl) = (null_mut(), null_mut());
    check_code(unsafe {
        let (owner, descriptor) = (&raw mut owner, &raw mut descriptor.0);
        GetNamedSecurityInfoW(name, kind, info, owner, no_sid, no_acl, no_acl, descriptor)
    })?;
    // A TOKEN_USER, followed by the SID to which it points.
    let mut user = [0_usize; 16];
    read_token(TokenUser, &mut user)?;
    let is_trusted = !owner.is_null()
        && unsafe {
            IsWellKnownSid(owner, WinBuiltinAdministratorsSid) != 0
                || IsWellKnownSid(owner, WinLocalSystemSid) != 0
                || EqualSid(owner, (*user.as_ptr().cast::<TOKEN_USER>()).User.Sid) != 0
        };
    if is_trusted && !path.is_symlink() {
        return Ok(());
    }
    let path = path.display();
    Err(io::Error::other(format!("{path} is a link or belongs to another user: move or delete it")))
}

/// Reads a property of this process's token into `buffer`, which must be plain data.
pub(super) fn read_token<T>(class: TOKEN_INFORMATION_CLASS, buffer: &mut T) -> io::Result<()> {
    let (mut token, mut length) = (null_mut(), 0);
    check(unsafe { OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &raw mut token) })?;
    let (token, buffer) = (unsafe { owned(token) }?, std::ptr::from_mut(buffer).cast());
    check(unsafe {
        GetTokenInformation(token.as_raw_handle(), class, buffer, size::<T>(), &raw mut length)
    })
}
