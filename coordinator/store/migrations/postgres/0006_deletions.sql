-- As in the site's 0003_deletions.sql.
create table deletion (
    kind bigint not null,
    id   bigint not null,
    at   bigint not null,
    primary key (kind, id)
);

create table deletion_backfill (at bigint primary key);
