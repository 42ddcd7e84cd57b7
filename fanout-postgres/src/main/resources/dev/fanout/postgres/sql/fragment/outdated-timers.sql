-- Marks the timers that were scheduled before a pruned tombstone with version -1, so that they are still dropped when due.
-- MUST NOT wait: the application locks timers in any order. A locked timer is being cancelled, replaced or dropped.
-- Requires: a common table expression "removed" with entity_no, version and deleted
outdated_timers as (
    update ${schema}.timer u set entity_version = -1
     where u.ctid = any (array(
           select t.ctid from removed r
            cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = r.entity_no limit 1) e
            cross join lateral (select o.ctid from ${schema}.timer o
                                 where o.entity_id = e.id and o.entity_type = e.type and o.tenant || '' = e.tenant
                                   and o.entity_version < r.version
                                   for update skip locked) t
            where r.deleted))
)
