-- The host that created an account's first recovery code, and until when that can be undone.
alter table volunteer add column first_code_by integer;
alter table volunteer add column first_code_until integer;

-- The keys that may read a blob of a confidential job. A blob without a row is open to members.
create table blob_reader (
    digest blob    not null,
    key    blob    not null,
    at     integer not null,
    primary key (digest, key)
) strict, without rowid;

-- The hosts that were given each unit of a confidential job, and when.
create table recipient (
    unit integer not null,
    host integer not null,
    at   integer not null,
    primary key (unit, host)
) strict, without rowid;

-- The intervals during which the coordinator ran, as pairs of little-endian milliseconds.
create table uptime (
    singleton integer primary key,
    intervals blob not null
) strict;
