-- Deletes all jobs.
with deleted as (delete from failed returning 1) select count(*) from deleted
