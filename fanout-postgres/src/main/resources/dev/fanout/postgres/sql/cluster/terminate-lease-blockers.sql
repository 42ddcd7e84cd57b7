-- Terminates the sessions whose open transaction locks a lease row that a node wants to take, such as a dead owner that
-- stalled between its fencing check and its commit. Terminating a live session rolls back one transaction, which its
-- node repeats.
-- Parameters: 1 resource
-- Reads: lease by primary key, pg_locks, pg_stat_activity · Locks: nothing
-- Only a session that has locked this table is a candidate. A single locker is the row's xmax. With several lockers xmax
-- is a multixact, which cannot be distinguished from a transaction id. The second condition therefore also selects
-- sessions that have been idle in their transaction for longer than any commit takes.
-- MUST compare the database: pg_locks covers the whole server, and copies of one template have the same table oids.
-- Returns how many sessions were signalled.
select count(*) filter (where pg_catalog.pg_terminate_backend(b.pid))
  from (select distinct r.pid
          from pg_catalog.pg_locks r
         where r.locktype = 'relation' and r.relation = '${schema}.lease'::regclass and r.granted
           and r.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
           and (r.pid in (select t.pid
                            from ${schema}.lease l
                            join pg_catalog.pg_locks t
                              on t.locktype = 'transactionid' and t.transactionid = l.xmax and t.mode = 'ExclusiveLock' and t.granted
                           where l.resource = ?)
                or r.mode = 'RowShareLock'
                   and r.pid in (select a.pid
                                   from pg_catalog.pg_stat_activity a
                                  where a.state in ('idle in transaction', 'idle in transaction (aborted)')
                                    and a.state_change < pg_catalog.clock_timestamp() - interval '1 second'))) b
 where b.pid <> pg_catalog.pg_backend_pid()
