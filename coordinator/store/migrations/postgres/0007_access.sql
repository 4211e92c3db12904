-- As in SQLite's 0019_access.sql.
alter table volunteer add column first_code_by bigint;
alter table volunteer add column first_code_until bigint;

create table blob_reader (
    digest bytea  not null,
    key    bytea  not null,
    at     bigint not null,
    primary key (digest, key)
);

create table recipient (
    unit bigint not null,
    host bigint not null,
    at   bigint not null,
    primary key (unit, host)
);

create table uptime (
    singleton bigint primary key,
    intervals bytea not null
);
