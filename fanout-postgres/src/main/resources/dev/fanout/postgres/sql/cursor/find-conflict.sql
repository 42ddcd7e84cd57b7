-- Returns a row if the backend :pid is in a cycle of lock waits, or if it or a session behind it has waited too long. A delivery
-- may wait for the time that it declared in begin-delivery.sql, :pid at most :own_millis, and any other session :millis.
-- While the handler of :pid waits for a Java lock (:waits_in_java), a delivery gets :millis too.
-- A session that waits for a tuple lock of :pid is not behind it, because both queue for a row that a third one has locked.
-- Ignores a session in await-turn.sql, which holds no lock that a delivery could need.
-- Reads: pg_locks, once, so that a waiting delivery is seen with its declaration · Locks: nothing
with recursive locks as materialized (
    select l.pid, l.locktype, l.objid, l.granted, l.waitstart,
           case when not l.granted then pg_catalog.pg_blocking_pids(l.pid) end as blockers
      from pg_catalog.pg_locks l
     where case when l.granted then (l.locktype, l.classid, l.objsubid) = ('advisory', 1718908022, 2)
                else (l.locktype, l.classid, l.objsubid) is distinct from ('advisory', 1718908021, 2) end
), behind (pid) as (
    select w.pid from locks w where :pid = any (w.blockers) and w.locktype <> 'tuple'
     union
    select w.pid from locks w join behind b on b.pid = any (w.blockers)
)
select true
  from locks w
  left join locks delivery on delivery.granted and delivery.pid = w.pid and not :waits_in_java::boolean
 where not w.granted
   and (w.pid = :pid or w.pid in (select pid from behind))
   and (:pid in (select pid from behind)
        or w.waitstart <= pg_catalog.clock_timestamp() - interval '1 millisecond'
               * greatest(:millis::bigint, least(delivery.objid::bigint, case when w.pid = :pid then :own_millis::bigint end)))
 limit 1
