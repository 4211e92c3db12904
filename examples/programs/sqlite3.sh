# shellcheck shell=sh disable=SC2034,SC2154
about='SQL queries'
binary=sqlite3
build() { ./configure --disable-tcl --disable-readline --disable-threadsafe &&
    make BCC="${CC_FOR_BUILD:-cc}" sqlite3; }
input() {
    cat >queries.sql <<'SQL'
create table numbers(n integer primary key, square integer, name text);
with recursive c(n) as (select 1 union all select n + 1 from c where n < 600000)
insert into numbers select n, n * n, printf('%08x', n * 2654435761 % 4294967296) from c;
create index by_name on numbers(name);
select count(*), sum(square), min(name), max(name) from numbers;
select a.n, b.n from numbers a join numbers b on b.square = a.square + 2 * a.n + 1
where a.name like '%dead%';
select substr(name, 1, 1) first, count(*), avg(n) from numbers group by first order by first;
SQL
}
job='
args = ["numbers.db"]
stdin = { file = "input/queries.sql" }
outputs = ["numbers.db"]'
