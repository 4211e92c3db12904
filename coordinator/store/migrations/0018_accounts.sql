-- Merged volunteers, and the digests of the codes that add a computer to an account. The column
-- `volunteer` of a host is now its current owner.
alter table volunteer add column merged_into integer;
alter table volunteer add column link blob;
alter table volunteer add column link_expires_at integer;
alter table volunteer add column recovery blob;
create index volunteer_merged on volunteer (id) where merged_into is not null;
create index volunteer_by_link on volunteer (link) where link is not null;
create index volunteer_by_recovery on volunteer (recovery) where recovery is not null;
