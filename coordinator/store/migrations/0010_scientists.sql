-- What each job holds, to be summed by submitter. Of jobs from before, only what they are given from now on.
alter table job add column stored_bytes integer not null default 0;
drop index job_by_submitter;
create index job_by_submitter on job (submitter, id, stored_bytes);
