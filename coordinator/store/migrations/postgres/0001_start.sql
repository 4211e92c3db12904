-- Files of this kind are never edited, only added.

-- The engine's tables. They have the columns of the SQLite tables, and the same row bodies.
-- Unique constraints are deferred, because the leader reorders the rows of a transaction.

create table job (
    id           bigint primary key,
    manifest     bytea  not null unique deferrable initially deferred,
    submitter    bytea  not null,
    state        bigint not null,
    body         bytea  not null,
    stored_bytes bigint not null
);
create index job_by_submitter on job (submitter, id);
create index job_by_state on job (state, id);

create table unit (
    id        bigint primary key,
    state     bigint not null,
    ready_at  bigint,
    turn_host bigint,
    draw_at   bigint,
    body      bytea  not null
);
-- The leader keeps finer indexes of these units in memory.
create index unit_live on unit (id)
    where state in (1, 6) or ready_at is not null or turn_host is not null or draw_at is not null;

create table host (
    id               bigint primary key,
    key              bytea  not null unique deferrable initially deferred,
    next_deadline_at bigint,
    volunteer        bigint not null,
    compared         bigint not null,
    seen_at          bigint not null,
    body             bytea  not null,
    block            bytea,
    forgotten        bigint not null
);
create index host_due on host (next_deadline_at, id) where next_deadline_at is not null;
create index host_standing on host (compared) where compared > 0;
create index host_volunteer on host (volunteer, id) where forgotten = 0;

create table volunteer (
    id        bigint primary key,
    name      text unique deferrable initially deferred,
    joined_at bigint not null
);

create table invite (token bytea primary key, body bytea not null, volunteer text);
create index invite_volunteer on invite (volunteer) where volunteer is not null;

create table account (key bytea primary key, body bytea not null);

create table ledger (
    seq       bigint primary key,
    unit      bigint not null,
    number    bigint not null,
    host      bigint not null,
    volunteer bigint not null,
    kind      bigint not null,
    amount    bigint not null,
    at        bigint not null,
    chain     bytea  not null
);

create table voucher (
    job       bigint,
    host      bigint,
    volunteer bigint not null,
    replicas  bigint not null,
    credit    bigint not null,
    primary key (job, host)
) with (fillfactor = 70);

create table vouched (host bigint, unit bigint, primary key (host, unit));

create table part (
    job      bigint,
    host     bigint,
    believed bigint not null,
    sampled  bigint not null,
    audited  bigint not null,
    primary key (job, host)
);

create table evidence (host bigint primary key, body bytea not null);

create table dispute (unit bigint primary key, due_at bigint, body bytea not null);
create index dispute_due on dispute (due_at, unit) where due_at is not null;

create table called (unit bigint, host bigint, primary key (unit, host));
create index called_host on called (host, unit);

create table act (
    number    bigint primary key,
    at        bigint not null,
    "by"      bytea  not null,
    what      text   not null,
    scientist bytea
);

create table links (job bigint primary key, body bytea not null);

create table update_queue (id bigint primary key, body bytea not null);

-- The site's tables, as in `site.db`.

create table profile (volunteer bigint primary key, name text not null, team text not null);
create index profile_by_team on profile (lower(team));

create table published (job bigint primary key);

create table paper (
    job     bigint primary key,
    title   text   not null,
    address text   not null,
    at      bigint not null
);

create table summed (rows bigint not null);
insert into summed values (0);

create table work (
    period    bigint,
    volunteer bigint,
    credit    bigint not null,
    results   bigint not null,
    primary key (period, volunteer)
);

create table helped (
    volunteer bigint,
    job       bigint,
    credit    bigint not null,
    results   bigint not null,
    primary key (volunteer, job)
);

-- SQLite's name for it.
create function instr(text, text) returns integer language sql immutable as 'select strpos($1, $2)';

-- Login tickets and browser sessions, by the digest of their secret.
create table session (
    digest bytea  primary key,
    key    bytea  not null,
    kind   bigint not null,
    serial bigint not null,
    until  bigint not null
);
create index session_by_key on session (key, serial);
create index session_by_end on session (until);

-- The secrets of jobs, encrypted with a key that follows from the coordinators' identity.
create table secret (manifest bytea primary key, sealed bytea not null, kept_at bigint not null);

-- The catalogue of objects in S3, as in `blobs.db`.
create table object (
    name         text collate "C" primary key,
    digest       bytea  not null,
    bytes        bigint not null,
    state        bigint not null,
    unused_since bigint
);
create unique index object_live on object (digest) where state = 1;

-- The grid that this database belongs to. There is no row before its first start.
create table grid (
    singleton bigint primary key default 1 check (singleton = 1),
    key       bytea  not null,
    bucket    text,
    is_paused bigint not null default 0
);

-- The leader's lease. Its expiry is by the database's clock.
create table leader (epoch bigint not null, address text not null, expires_at timestamptz not null);
insert into leader values (0, '', '-infinity');

-- The epoch that may write. It is apart from the lease, so that renewals never wait for a commit.
create table fence (epoch bigint not null);
insert into fence values (0);

-- Every write transaction of the engine calls this. The lock makes the next leader wait for it.
create function check_epoch(own bigint) returns void language plpgsql as $$
begin
    perform from fence where epoch = own for share;
    if not found then
        raise exception 'epoch % has ended: another coordinator is the leader', own;
    end if;
end $$;
