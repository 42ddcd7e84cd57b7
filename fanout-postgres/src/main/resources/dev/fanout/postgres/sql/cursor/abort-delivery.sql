-- Releases all locks of a delivery while its handler still runs. Leaves a failed transaction without savepoints, so that the
-- handler's further statements fail too.
-- Reads: nothing · Locks: nothing
rollback and chain;
select ${schema}.demand(false, '40001', 'fanout rolled back a transaction of several events, to end a lock conflict')
