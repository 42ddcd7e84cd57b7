-- Returns those of some instances that are paused.
-- Parameters: 1 instances (bigint[])
-- Reads: queue_instance by primary key · Locks: nothing
select w.no from unnest(?::bigint[]) w (no) where (select i.paused from ${schema}.queue_instance i where i.no = w.no)
