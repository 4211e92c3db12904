-- Finds the few failed units of a large job.
create index unit_failed on unit (id) where state = 3;
