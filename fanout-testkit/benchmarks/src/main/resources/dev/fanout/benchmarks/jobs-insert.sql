-- Enqueues a job.
-- Parameters: 1 id · 2 payload
insert into job values (?, ?::jsonb)
