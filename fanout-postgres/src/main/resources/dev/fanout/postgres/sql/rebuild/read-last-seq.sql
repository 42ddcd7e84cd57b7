-- Reads the highest sequence number of a committed event.
-- Parameters: none
-- Reads: event, one backward probe of the primary key · Locks: nothing
select coalesce((select e.seq from ${schema}.event e order by e.seq desc limit 1), 0)
