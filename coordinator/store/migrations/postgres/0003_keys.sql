-- PostgreSQL refuses to update a published table that has no key.
alter table leader add primary key (epoch);
alter table fence add primary key (epoch);
alter table summed add primary key (rows);
alter table manyhands_format add primary key (step);

-- This database's claim to the grid's blobs, as in `blobs.db`.
create table claim (
    singleton bigint primary key,
    lineage   text not null,
    token     text not null
);
