-- Prints the mean depth of one sample in bins of 250 bases, as JSON, from the PAF files in `lanes`.
create table alignments as
select (value ->> 6) + 0 as length, (value ->> 7) + 0 as low, (value ->> 8) + 0 as high
from fsdir('lanes'), json_each(
    '[["' || replace(replace(rtrim(data, char(10)), char(9), '","'), char(10), '"],["') || '"]]'
)
where data is not null;

select json_group_array(depth) from (
    select round(total(min(high, value + 250) - max(low, value)) / 250, 2) as depth
    from generate_series(0, (select max(length) from alignments) - 250, 250)
    left join alignments on low < value + 250 and high > value
    group by value order by value
);
