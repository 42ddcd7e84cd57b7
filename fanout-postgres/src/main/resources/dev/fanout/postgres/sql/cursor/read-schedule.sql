-- Reads a child's retry schedule in microseconds. Returns no row if none was stored.
-- Reads: attachment by primary key · Locks: nothing
select a.retry_schedule from ${schema}.attachment a where a.no = :attachment and a.retry_schedule is not null
