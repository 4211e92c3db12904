-- As in SQLite's 0020_failed.sql.
create index unit_failed on unit (id) where state = 3;

-- As in the site's 0004_subscriptions.sql.
create table subscription (
    job            bigint not null,
    destination    text   not null,
    submitted_at   bigint not null,
    knows_failures bigint not null,
    blocked_at     bigint,
    stall_sent_at  bigint,
    tries          bigint not null,
    retry_at       bigint not null,
    error          text   not null,
    primary key (job, destination)
);
