-- As in SQLite's 0017_reuse.sql.
alter table job drop constraint job_manifest_key;
alter table job add column unindexed bytea;
create index job_by_manifest on job (manifest, id);
create index job_unindexed on job (unindexed, id) where unindexed is not null;

create table result (
    key    bytea  not null,
    unit   bigint not null,
    inputs bytea,
    primary key (key, unit)
);
