//! The columns and rows of the access table.

use crate::internal::AdminRole;

/// A set of kinds of caller. One caller is usually of several kinds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Kinds(u16);

impl Kinds {
    /// The empty set.
    pub const NOBODY: Self = Self(0);
    /// Every caller, with or without a key. A revoked or erased one is nothing else.
    pub const ANYONE: Self = Self(1);
    /// Every caller, or only those who can sign in if the site requires that.
    pub const VISITOR: Self = Self(1 << 1);
    /// A browser tab. It joined without an invite.
    pub const TAB: Self = Self(1 << 2);
    /// A worker that may get work.
    pub const HOST: Self = Self(1 << 3);
    /// A worker that is suspended, awaits approval, or was removed in a way that can be undone.
    pub const SUSPENDED_HOST: Self = Self(1 << 4);
    /// A scientist who is not revoked.
    pub const SCIENTIST: Self = Self(1 << 5);
    /// A scientist with the role `look` or a higher one.
    pub const VIEWER: Self = Self(1 << 6);
    /// A scientist with the role `operate` or a higher one.
    pub const OPERATOR: Self = Self(1 << 7);
    /// A scientist with the role `own`.
    pub const OWNER: Self = Self(1 << 8);
    /// The holder of the grid's own key, who can also read the data folder.
    pub const COORDINATOR: Self = Self(1 << 9);

    // The remaining kinds depend on the object of the request.

    /// The scientist who submitted the job.
    pub const SUBMITTER: Self = Self(1 << 10);
    /// The volunteer who owns the account.
    pub const ACCOUNT_OWNER: Self = Self(1 << 11);
    /// A host or tab with a lease that needs the object.
    pub const LEASE_HOLDER: Self = Self(1 << 12);
    /// A visitor, if the job's results are published.
    pub const PUBLIC: Self = Self(1 << 13);

    /// A caller who uploaded a blob, or submitted the job that wrote it.
    pub const READER: Self = Self(1 << 14);

    /// The only callers to whom a rule applies if its object is confidential.
    pub const ENTITLED: Self =
        Self::SUBMITTER.or(Self::READER).or(Self::LEASE_HOLDER).or(Self::OPERATOR);

    /// The callers that were admitted to the grid.
    pub const MEMBER: Self = Self::HOST.or(Self::SCIENTIST);

    /// The union of both sets.
    #[must_use]
    pub const fn or(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Whether the sets have a kind in common.
    #[must_use]
    pub const fn intersects(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// Whether this set has every kind of `other`.
    #[must_use]
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// This set if `condition` holds, or else the empty one.
    pub(super) const fn when(self, condition: bool) -> Self {
        if condition { self } else { Self::NOBODY }
    }

    /// The kind of those who have at least this role.
    #[must_use]
    pub const fn of_role(role: AdminRole) -> Self {
        match role {
            AdminRole::VIEWER => Self::VIEWER,
            AdminRole::OPERATOR => Self::OPERATOR,
            AdminRole::OWNER => Self::OWNER,
        }
    }
}

/// One row of the access table.
#[derive(Debug, PartialEq, Eq)]
pub struct Rule {
    /// What it allows, as the manual words it.
    pub action: &'static str,
    /// A caller needs one of these kinds.
    pub allowed: Kinds,
    /// The gRPC methods (`Jobs/Get`), calls of tabs (`Tab/Get`) and routes of the site
    /// (`GET /jobs`) that it applies to.
    pub requests: &'static [&'static str],
}
