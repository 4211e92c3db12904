-- Dependent units whose predecessors are done, and that wait for their first host.
create index unit_released on unit (id) where state = 6;

-- The edges of a dependent job.
create table links (
    job  integer primary key,
    body blob    not null
) strict;

-- Work on dependent units that did not fit into one command, oldest first.
create table update_queue (
    id   integer primary key,
    body blob    not null
) strict;
