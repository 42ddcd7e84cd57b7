-- Deletes the timers that an erasure could not delete: they were locked or uncommitted, or a delivery that had read an event before
-- the erasure scheduled them afterwards. Runs before clear-erased-causes.sql, and like it only until the grace period has passed.
-- Parameters: 1 grace period in microseconds
-- Reads: erasure (all rows, if there are timers), of which it checks the newest 10,000; entity by primary key
-- Writes: timer by timer_entity · Locks: those timers, without waiting
with recent as materialized (
    select r.entity_no, r.version
      from (select c.cleared_at - g.grace as since
              from ${schema}.erasure_counter c, (values (?::bigint * interval '1 microsecond')) g (grace)
             where c.cleared_at < c.erased_at + g.grace and exists (select from ${schema}.timer) offset 0) p
     cross join lateral (select o.entity_no, o.version from ${schema}.erasure o
                          where o.erased_at > p.since order by o.erased_at desc limit 10000) r
)
delete from ${schema}.timer d
 where d.ctid = any (array(
       select t.ctid from recent r
        cross join lateral (select k.tenant, k.type, k.id, k.version from ${schema}.entity k where k.no = r.entity_no limit 1) e
        cross join lateral (select o.ctid from ${schema}.timer o
                             where o.entity_id = e.id and o.entity_type = e.type and o.tenant || '' = e.tenant
                               and (o.entity_version < r.version or e.version = r.version)
                               for update skip locked) t))
