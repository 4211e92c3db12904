-- The merged volunteers whose totals and profile were moved to their owner.
create table merged (volunteer integer primary key, owner integer not null) strict;

-- The name that a volunteer gave a computer, and whether it is in the public statistics.
create table computer (
    host      integer primary key,
    name      text    not null,
    is_listed integer not null
) strict;

-- What a scientist has made public about a job. An empty picture means none.
create table showcase (
    job     integer primary key,
    title   text    not null,
    summary text    not null,
    link    text    not null,
    picture blob    not null
) strict;
