-- Several jobs may have one manifest. `unindexed` is the scope in which a job has results that the
-- index of results lacks.
create table new_job (
    id           integer primary key,
    manifest     blob    not null,
    submitter    blob    not null,
    state        integer not null,
    body         blob    not null,
    stored_bytes integer not null default 0,
    unindexed    blob
) strict;
insert into new_job select id, manifest, submitter, state, body, stored_bytes, null from job;
drop table job;
alter table new_job rename to job;
create index job_by_submitter on job (submitter, id, stored_bytes);
create index job_by_state on job (state, id);
create index job_listed on job (id) where state < 5;
create index job_by_manifest on job (manifest, id);
create index job_unindexed on job (unindexed, id) where unindexed is not null;

-- The index of results: units by the digest of what decides their result.
create table result (
    key    blob    not null,
    unit   integer not null,
    inputs blob,
    primary key (key, unit)
) strict, without rowid;
