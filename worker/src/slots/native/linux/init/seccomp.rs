//! The system calls that a native unit may not make. Unlike a slot, it needs nearly all others.

use std::collections::BTreeMap;

use nix::libc;
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule, apply_filter, sock_filter,
};

/// Calls that change namespaces or mounts, reach beyond the container, or have often had exploits.
/// The flags of `clone3` are in memory, where no filter sees them; libraries fall back to `clone`.
const DENIED: [i64; 31] = [
    libc::SYS_add_key,
    libc::SYS_bpf,
    libc::SYS_chroot,
    libc::SYS_clone3,
    libc::SYS_delete_module,
    libc::SYS_fanotify_init,
    libc::SYS_finit_module,
    libc::SYS_fsconfig,
    libc::SYS_fsmount,
    libc::SYS_fsopen,
    libc::SYS_fspick,
    libc::SYS_init_module,
    libc::SYS_io_uring_enter,
    libc::SYS_io_uring_register,
    libc::SYS_io_uring_setup,
    libc::SYS_kexec_load,
    libc::SYS_keyctl,
    libc::SYS_mount,
    libc::SYS_mount_setattr,
    libc::SYS_move_mount,
    libc::SYS_open_by_handle_at,
    libc::SYS_open_tree,
    libc::SYS_perf_event_open,
    libc::SYS_pivot_root,
    libc::SYS_ptrace,
    libc::SYS_request_key,
    libc::SYS_setns,
    libc::SYS_syslog,
    libc::SYS_umount2,
    libc::SYS_unshare,
    libc::SYS_userfaultfd,
];

/// These are confined by the network namespace. Others, such as VM sockets, are not.
const SOCKET_FAMILIES: [i32; 4] = [libc::AF_UNIX, libc::AF_INET, libc::AF_INET6, libc::AF_NETLINK];

/// Calls that act on the process in their first argument, which must not be the init.
const ON_A_PROCESS: [i64; 4] = [
    libc::SYS_prlimit64,
    libc::SYS_sched_setattr,
    libc::SYS_sched_setparam,
    libc::SYS_sched_setscheduler,
];

/// Applies the filters to this thread. A program for another instruction set is killed.
pub(super) fn apply() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |index, operation, value: i32| {
        SeccompCondition::new(
            index,
            SeccompCmpArgLen::Dword,
            operation,
            value.unsigned_abs().into(),
        )
    };
    let only_if = |condition| SeccompRule::new(vec![condition]).map(|rule| vec![rule]);
    let mut denied: BTreeMap<i64, Vec<SeccompRule>> = DENIED.map(|call| (call, Vec::new())).into();
    let new_user = SeccompCmpOp::MaskedEq(libc::CLONE_NEWUSER.unsigned_abs().into());
    denied.insert(libc::SYS_clone, only_if(argument(0, new_user, libc::CLONE_NEWUSER)?)?);
    let is_other_family = SOCKET_FAMILIES.iter().map(|it| argument(0, SeccompCmpOp::Ne, *it));
    let other_family = SeccompRule::new(is_other_family.collect::<Result<_, _>>()?)?;
    denied.extend(
        [libc::SYS_socket, libc::SYS_socketpair].map(|it| (it, vec![other_family.clone()])),
    );
    for call in ON_A_PROCESS {
        denied.insert(call, only_if(argument(0, SeccompCmpOp::Eq, 1)?)?);
    }
    // Programs that pin their threads would leave the unit's CPUs. They are told that it worked.
    let ignored = BTreeMap::from([(libc::SYS_sched_setaffinity, Vec::new())]);
    for (calls, errno) in [(denied, libc::ENOSYS.unsigned_abs()), (ignored, 0)] {
        let (arch, action) = (std::env::consts::ARCH.try_into()?, SeccompAction::Errno(errno));
        let filter = SeccompFilter::new(calls, SeccompAction::Allow, action, arch)?;
        apply_filter(&BpfProgram::try_from(filter)?)?;
    }
    Ok(apply_filter(&without_x32())?)
}

/// On x86-64, each call has a second number in the x32 ABI, which a list of numbers would miss.
fn without_x32() -> BpfProgram {
    const LOAD_NUMBER: u16 = 0x20;
    const JUMP_IF_AT_LEAST: u16 = 0x35;
    const RETURN: u16 = 0x06;
    let instruction = |code, k, jf| sock_filter { code, jt: 0, jf, k };
    vec![
        instruction(LOAD_NUMBER, 0, 0),
        instruction(JUMP_IF_AT_LEAST, 0x4000_0000, 1),
        instruction(RETURN, libc::SECCOMP_RET_ERRNO | libc::ENOSYS.unsigned_abs(), 0),
        instruction(RETURN, libc::SECCOMP_RET_ALLOW, 0),
    ]
}
