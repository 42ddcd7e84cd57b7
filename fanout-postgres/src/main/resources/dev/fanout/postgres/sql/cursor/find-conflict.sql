-- Returns a row if the backend :pid and another one wait for each other's locks, or if one has waited :millis for the other.
-- Ignores a session in await-turn.sql, which holds no lock that a delivery could need.
-- Reads: pg_locks · Locks: nothing
with waits as materialized (
    select l.pid, l.waitstart, pg_catalog.pg_blocking_pids(l.pid) as blockers
      from pg_catalog.pg_locks l
     where not l.granted and (l.locktype, l.classid, l.objsubid) is distinct from ('advisory', 1718908021, 2)
)
select true
  from waits w
 where (w.pid = :pid or :pid = any (w.blockers))
   and (w.waitstart <= pg_catalog.clock_timestamp() - :millis::bigint * interval '1 millisecond'
        or exists (select from waits own where own.pid = :pid and w.pid = any (own.blockers)))
 limit 1
