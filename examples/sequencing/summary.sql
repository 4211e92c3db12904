-- Prints each sample's share of molecules that lack bases 8,470 to 13,446, and draws depth.svg.
create table bins as
select replace(replace(name, 'depth/', ''), '.json', '') as sample, key * 250 as start,
    value as depth
from fsdir('depth'), json_each(cast(data as text))
where data is not null;

-- The depth outside the deletion, away from its edges and from the ends of the sequence.
create table samples as
select sample, row_number() over (order by sample) - 1 as number, avg(depth) as normal
from bins where start between 500 and 7750 or start between 14000 and 15750
group by sample;

.mode csv
.separator , \n
.headers on
select sample, format('%.0f', normal) as depth, format('%.2f', 1 - avg(depth) / normal) as deleted
from bins join samples using (sample) where start between 8750 and 13000
group by sample order by sample;

.mode list
.headers off
.output depth.svg
select '<svg xmlns="http://www.w3.org/2000/svg" width="760" height="310" font-size="13"
  font-family="sans-serif"><rect width="760" height="310" fill="white"/>
<rect x="389" y="30" width="199" height="240" fill="#eee"/>
<rect x="50" y="30" width="663" height="240" fill="none" stroke="#888"/>
<text x="50" y="20">Depth, relative to the rest of the sample</text>
<text x="488" y="46" text-anchor="middle">deletion</text>
<text x="381" y="304" text-anchor="middle">position in the mitochondrial genome, kb</text>';
select format('<text x="%d" y="286" text-anchor="middle">%d</text>', 50 + 40 * value, value)
from generate_series(0, 16, 2);
select format('<text x="44" y="%d" text-anchor="end">%.1f</text>', 274 - 90 * value, value / 2.0)
from generate_series(0, 2);
select format(
    '<g color="%s"><polyline fill="none" stroke="currentColor" stroke-width="1.5" points="%s"/>
<text x="100" y="%d" fill="currentColor">%s</text></g>',
    '["#0072b2", "#009e73", "#d55e00", "#cc79a7"]' ->> (number % 4),
    group_concat(format('%d,%.1f', 55 + start / 25, 270 - 180 * depth / normal), ' '),
    200 + 16 * number, sample
)
from (select * from bins join samples using (sample) order by sample, start)
group by sample order by sample;
select '</svg>';
