-- Where the notices about a job go, and what was sent there. `submitted_at` is the job's, which
-- tells it from a job that gets the same number after a restore.
create table subscription (
    job            integer not null,
    destination    text    not null,
    submitted_at   integer not null,
    knows_failures integer not null,
    blocked_at     integer,
    stall_sent_at  integer,
    tries          integer not null,
    retry_at       integer not null,
    error          text    not null,
    primary key (job, destination)
) strict, without rowid;
