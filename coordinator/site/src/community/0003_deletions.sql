-- When a volunteer (kind 1) or a host (kind 2) was withdrawn from the statistics export.
create table deletion (
    kind integer not null,
    id   integer not null,
    at   integer not null,
    primary key (kind, id)
) strict, without rowid;

-- Has a row once `deletion` includes the erasures and merges from before it existed.
create table deletion_backfill (at integer primary key) strict;
