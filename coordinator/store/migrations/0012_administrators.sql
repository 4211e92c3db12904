-- What was decided by those who run the grid. Earlier versions would not know who may do that, or whose rights were taken back.
create table act (
    number    integer primary key,
    at        integer not null,
    "by"      blob    not null,
    what      text    not null,
    scientist blob
) strict;
