//! Identifies a caller, and applies the table to its requests.

use super::kinds::{Kinds, Rule};
use super::rules;
use crate::account::Account;
use crate::api::refusal::Refusal;
use crate::base::id::{JobId, VolunteerId};
use crate::base::key::Key;
use crate::base::limits::PAGE_MAX;
use crate::base::time::Timestamp;
use crate::host::Host;
use crate::internal::AdminRole;
use crate::job::Job;
use crate::store::{Store, StoreError};

const ROLES: [AdminRole; 3] = [AdminRole::VIEWER, AdminRole::OPERATOR, AdminRole::OWNER];

/// Whoever makes a request, with their current permissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    key: Option<Key>,
    kinds: Kinds,
    account: Option<VolunteerId>,
    /// Why the key's host gets no work.
    blocked: Option<Refusal>,
}

/// Something that a request names.
#[derive(Clone, Copy, Debug)]
pub enum Object<'a> {
    /// A job.
    Job(&'a Job),
    /// A job whose results are published on the site.
    PublishedJob(&'a Job),
    /// One of a volunteer's computers.
    Computer {
        /// The computer.
        host: &'a Host,
        /// Whether the operator manages its account. Each computer then controls only itself.
        is_managed: bool,
    },
    /// A blob.
    Blob {
        /// The keys to which it is restricted, or none if it is open to all members.
        readers: &'a [Key],
        /// Whether a lease of the caller needs it.
        is_leased: bool,
    },
    /// A unit or one of its blobs.
    Unit {
        /// Whether the caller holds a lease on it.
        is_leased: bool,
    },
}

impl Object<'_> {
    fn is_confidential(self) -> bool {
        match self {
            Self::Job(job) | Self::PublishedJob(job) => job.restrictions.is_confidential,
            Self::Blob { readers, .. } => !readers.is_empty(),
            Self::Computer { .. } | Self::Unit { .. } => false,
        }
    }
}

/// Why a request is denied. The message is shown to the caller.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    /// A reason that the engine gives too.
    #[error("{0}")]
    Refused(Refusal),
    /// The request is for hosts, and the key is not a host's.
    #[error("this key has not joined the grid yet")]
    NotEnrolled,
    /// The request is for members.
    #[error("this key is not a member of the grid: join with an invite")]
    NotMember,
    /// The request is for administrators.
    #[error(
        "this requires an administrative role: pass the coordinator's data folder with --data, or \
         ask the grid's owner for the role `{0}`"
    )]
    NeedsRole(AdminRole),
    /// Any other case. It holds the [action](Rule::action).
    #[error("this key may not {0}")]
    Forbidden(&'static str),
    /// The request is not in the table.
    #[error("this coordinator does not know the request: it may need an update")]
    NoRule,
}

impl Caller {
    /// A caller without a key. `is_public` is false if the site requires a sign-in.
    #[must_use]
    pub fn anonymous(is_public: bool) -> Self {
        let kinds = Kinds::ANYONE.or(Kinds::VISITOR.when(is_public));
        Self { key: None, kinds, account: None, blocked: None }
    }

    /// Looks up the permissions of an authenticated key. `coordinator` is the grid's own key.
    ///
    /// # Errors
    /// If the store fails.
    pub fn load(
        self,
        store: &dyn Store,
        key: Key,
        coordinator: Key,
        now: Timestamp,
    ) -> Result<Self, StoreError> {
        let mut caller = Self { key: Some(key), ..self };
        if key == coordinator {
            caller.add(Kinds::COORDINATOR.or(scientist_kinds(Some(AdminRole::OWNER))));
        }
        store.account(&key)?.inspect(|account| caller.add_scientist(account));
        store.host_by_key(&key)?.inspect(|host| caller.add_host(host, now));
        Ok(caller)
    }

    /// Makes this the caller who knows an account's recovery code, and has no key.
    #[must_use]
    pub fn with_recovery_code(self, account: VolunteerId) -> Self {
        Self { account: Some(account), ..self }
    }

    fn add(&mut self, kinds: Kinds) {
        self.kinds = self.kinds.or(kinds);
    }

    fn add_scientist(&mut self, account: &Account) {
        self.add(scientist_kinds(account.role()).when(!account.is_revoked()));
    }

    fn add_host(&mut self, host: &Host, now: Timestamp) {
        self.blocked = Refusal::of_host(host, now);
        if host.has_left(now) {
            return;
        }
        self.account = Some(host.owner());
        self.add(match (host.capabilities.is_browser(), host.is_active()) {
            (true, is_active) => Kinds::TAB.when(is_active),
            (false, true) => Kinds::HOST.or(Kinds::VISITOR),
            (false, false) => Kinds::SUSPENDED_HOST.or(Kinds::VISITOR),
        });
    }

    /// The authenticated key, if any.
    #[must_use]
    pub fn key(&self) -> Option<Key> {
        self.key
    }

    /// The volunteer's account that it may manage.
    #[must_use]
    pub fn account(&self) -> Option<VolunteerId> {
        self.account
    }

    /// The kinds that it has whatever the object.
    #[must_use]
    pub fn kinds(&self) -> Kinds {
        self.kinds
    }

    /// Checks a request by its name, before the objects that it names are known.
    ///
    /// # Errors
    /// The request has no rule, or the caller may not make it about any object.
    pub fn request(self, name: &str) -> Result<Grant, Denial> {
        self.admit(rules::find(name).ok_or(Denial::NoRule)?)
    }

    /// Like [`request`](Self::request), for a rule that is already known.
    ///
    /// # Errors
    /// The caller may not follow the rule for any object.
    pub fn admit(self, rule: &'static Rule) -> Result<Grant, Denial> {
        if self.may(rule) { Ok(Grant { caller: self, rule }) } else { Err(self.denial(rule)) }
    }

    /// Whether the rule allows the caller anything.
    #[must_use]
    pub fn may(&self, rule: &Rule) -> bool {
        let has = |kinds| self.kinds.intersects(kinds);
        let possible = Kinds::SUBMITTER
            .when(has(Kinds::SCIENTIST))
            .or(Kinds::ACCOUNT_OWNER.when(self.account.is_some()))
            .or(Kinds::LEASE_HOLDER.when(has(Kinds::HOST.or(Kinds::TAB))))
            .or(Kinds::PUBLIC.when(has(Kinds::VISITOR)));
        rule.allowed.intersects(self.kinds.or(possible))
    }

    /// Checks a rule for one object.
    ///
    /// # Errors
    /// The rule does not allow it. A confidential job is then said not to exist.
    pub fn check(&self, rule: &Rule, object: Object<'_>) -> Result<(), Denial> {
        let kinds = self.kinds.or(self.relation(object));
        let is_hidden = object.is_confidential() && !kinds.intersects(Kinds::ENTITLED);
        if rule.allowed.intersects(kinds) && !is_hidden {
            return Ok(());
        }
        Err(match object {
            Object::Job(job) | Object::PublishedJob(job) => Denial::Refused(match is_hidden {
                true => Refusal::UnknownJob(job.id),
                false => Refusal::NotSubmitter(job.id),
            }),
            Object::Computer { .. } | Object::Blob { .. } | Object::Unit { .. } => {
                Denial::Forbidden(rule.action)
            }
        })
    }

    /// Like [`Store::jobs`], without the jobs for which `rule` does not allow the caller.
    ///
    /// # Errors
    /// If the store fails.
    pub fn list_jobs(
        &self,
        store: &dyn Store,
        rule: &Rule,
        (submitter, mut before): (Option<Key>, Option<JobId>),
        limit: usize,
    ) -> Result<Vec<Job>, StoreError> {
        let mut jobs = Vec::new();
        let mut page_size = limit;
        while jobs.len() < limit {
            let page = store.jobs(submitter.as_ref(), before, page_size)?;
            before = page.get(page_size - 1).map(|last| last.id);
            jobs.extend(page.into_iter().filter(|job| self.check(rule, Object::Job(job)).is_ok()));
            if before.is_none() {
                break;
            }
            page_size = PAGE_MAX;
        }
        jobs.truncate(limit);
        Ok(jobs)
    }

    /// The kinds that the caller has for this object alone.
    fn relation(&self, object: Object<'_>) -> Kinds {
        let has = |kinds| self.kinds.intersects(kinds);
        let submitter = |job: &Job| {
            Kinds::SUBMITTER.when(has(Kinds::SCIENTIST) && self.key == Some(job.submitter))
        };
        let holder =
            |is_leased| Kinds::LEASE_HOLDER.when(is_leased && has(Kinds::HOST.or(Kinds::TAB)));
        match object {
            Object::Job(job) => submitter(job),
            Object::PublishedJob(job) => submitter(job).or(Kinds::PUBLIC.when(has(Kinds::VISITOR))),
            Object::Computer { host, is_managed } => Kinds::ACCOUNT_OWNER.when(
                self.account == Some(host.owner()) && (!is_managed || self.key == Some(host.key)),
            ),
            Object::Blob { readers, is_leased } => Kinds::READER
                .when(self.key.is_some_and(|key| readers.contains(&key)))
                .or(holder(is_leased)),
            Object::Unit { is_leased } => holder(is_leased),
        }
    }

    /// The reason that helps the caller most.
    fn denial(&self, rule: &Rule) -> Denial {
        let allows = |kinds| rule.allowed.intersects(kinds);
        let is_for_hosts = allows(Kinds::HOST.or(Kinds::TAB).or(Kinds::LEASE_HOLDER));
        let is_for_scientists = allows(Kinds::SCIENTIST.or(Kinds::SUBMITTER));
        let role = ROLES.into_iter().find(|role| allows(Kinds::of_role(*role)));
        match (&self.blocked, self.key, role) {
            (Some(refusal), ..) if is_for_hosts => Denial::Refused(refusal.clone()),
            (_, Some(key), _) if is_for_scientists && self.kinds.intersects(Kinds::MEMBER) => {
                Denial::Refused(Refusal::NotAdmitted(key))
            }
            _ if is_for_scientists || allows(Kinds::VISITOR) => Denial::NotMember,
            _ if allows(Kinds::HOST) && self.account.is_none() => Denial::NotEnrolled,
            (.., Some(role)) => Denial::NeedsRole(role),
            _ => Denial::Forbidden(rule.action),
        }
    }
}

fn scientist_kinds(role: Option<AdminRole>) -> Kinds {
    let roles = ROLES.into_iter().filter(|it| Some(*it) <= role).map(Kinds::of_role);
    roles.fold(Kinds::SCIENTIST.or(Kinds::VISITOR), Kinds::or)
}

/// The proof that a caller may make a request. The objects that it names are not checked yet.
#[derive(Clone, Debug)]
pub struct Grant {
    caller: Caller,
    rule: &'static Rule,
}

impl Grant {
    /// Who makes the request.
    #[must_use]
    pub fn caller(&self) -> &Caller {
        &self.caller
    }

    /// The request's rule.
    #[must_use]
    pub fn rule(&self) -> &'static Rule {
        self.rule
    }

    /// Checks an object that the request names.
    ///
    /// # Errors
    /// The request's rule does not allow it.
    pub fn check(&self, object: Object<'_>) -> Result<(), Denial> {
        self.caller.check(self.rule, object)
    }
}
