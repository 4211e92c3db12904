-- Jobs that were deleted keep their rows, in states of their own: earlier versions would not know these. This finds the others.
create index job_listed on job (id) where state < 5;
