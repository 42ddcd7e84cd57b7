-- Enqueues the backlog of the hand-written queue.
-- Parameters: 1 payload · 2 jobs
insert into job select id, ?::jsonb from generate_series(1, ?) id
