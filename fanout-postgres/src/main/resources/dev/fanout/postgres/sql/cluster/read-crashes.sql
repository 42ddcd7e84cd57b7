-- Reads the deaths of a lease's owners, and the events in whose calls they died.
-- Reads: lease by primary key · Locks: nothing
select l.deaths, l.crashed_in from ${schema}.lease l where l.resource = :resource
