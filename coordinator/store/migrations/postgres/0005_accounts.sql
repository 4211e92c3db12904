-- As in SQLite's 0018_accounts.sql, and the site's 0002_accounts.sql.
alter table volunteer add column merged_into bigint;
alter table volunteer add column link bytea;
alter table volunteer add column link_expires_at bigint;
alter table volunteer add column recovery bytea;
create index volunteer_merged on volunteer (id) where merged_into is not null;
create index volunteer_by_link on volunteer (link) where link is not null;
create index volunteer_by_recovery on volunteer (recovery) where recovery is not null;

create table merged (volunteer bigint primary key, owner bigint not null);

create table computer (host bigint primary key, name text not null, is_listed bigint not null);

create table showcase (
    job     bigint primary key,
    title   text   not null,
    summary text   not null,
    link    text   not null,
    picture bytea  not null
);

-- The state of each computer that allows remote control, and its undelivered command.
create table remote (
    host       bigint primary key,
    state      text   not null,
    detail     text   not null,
    can_resume bigint not null,
    command    bigint not null,
    until      bigint not null
);
