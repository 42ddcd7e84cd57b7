-- Lists the dead items that a Claims.DeadSelection names, earliest death first.
-- Returns the columns of list-dead.sql, with the cause's first line only, and the instance's tenant and id.
-- Reads: queue_instance by queue_instance_id; for each, queue_held by queue_held_dead, or one entity's by queue_held_reference
-- Locks: nothing · For operators, not for frequent calls.
select h.no, h.attempts, (date_part('epoch', h.held_at) * 1000000)::bigint,
       pg_catalog.split_part(pg_catalog.left(h.cause, 1000), pg_catalog.chr(10), 1), h.entity_no, h.version, i.no, i.tenant, i.id
  from ${schema}.queue q
 cross join lateral (
       select k.no, k.tenant, k.id from ${schema}.queue_instance k
        where k.queue = q.no and k.removed_at is null and :tenant::text is null
        union all
       select k.no, k.tenant, k.id from ${schema}.queue_instance k
        where k.queue = q.no and k.removed_at is null and k.tenant = :tenant and :instance::text is null
        union all
       select k.no, k.tenant, k.id from ${schema}.queue_instance k
        where k.queue = q.no and k.removed_at is null and k.tenant = :tenant and k.id = :instance) i
 cross join lateral (
       (select k.* from ${schema}.queue_held k
         where :type::text is null and k.instance = i.no and k.state = 'DEAD' and k.held_at <= :until::timestamptz
         order by k.held_at, k.no limit :limit)
        union all
       select e.* from (select k.* from ${schema}.queue_held k
                         where :type::text is not null and k.tenant = :tenant
                           and k.entity_no = (select t.no from ${schema}.entity t where t.tenant = :tenant and t.type = :type and t.id = :id)
                        offset 0) e
        where e.instance = i.no and e.state = 'DEAD' and e.held_at <= :until::timestamptz and :version::bigint in (0, e.version)) h
 where q.name = :queue
 order by h.held_at, i.no, h.no
 limit :limit
