-- Files of this kind are never edited, only added.

-- What volunteers have chosen; empty is nothing. A team is all who name it.
create table profile (
    volunteer integer primary key,
    name      text not null,
    team      text not null collate nocase
) strict;
create index profile_by_team on profile (team);

-- Jobs whose results everybody may see.
create table published (job integer primary key) strict;

-- What came of a job.
create table paper (
    job     integer primary key,
    title   text    not null,
    address text    not null,
    at      integer not null
) strict;

-- The rest follows from the ledger: from so many of its rows.
create table summed (rows integer not null) strict;
insert into summed values (0);

-- Period 0 is all time, a positive one a day since 1970, a negative one the month that begins with that day.
-- Volunteer 0 is everybody.
create table work (
    period    integer not null,
    volunteer integer not null,
    credit    integer not null,
    results   integer not null,
    primary key (period, volunteer)
) strict, without rowid;

create table helped (
    volunteer integer not null,
    job       integer not null,
    credit    integer not null,
    results   integer not null,
    primary key (volunteer, job)
) strict, without rowid;
