-- No table changes. The same transaction repairs the unit counts of jobs: see recount.rs.
select 1;
