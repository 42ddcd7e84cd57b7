-- Reads the first instance of a queue that has an event as a waiting, running or dead item, or whose filter holds it back.
-- Only an operator's request runs it, so it may read the whole backlog of the tenant's instances.
-- Reads: queue and entity by name; queue_instance by queue_instance_id; queue_held, queue_undecided and queue_item by a range of the
--   primary key · Locks: nothing
select i.id
  from ${schema}.queue q
  join ${schema}.queue_instance i on i.queue = q.no and i.tenant = :tenant and i.removed_at is null
 cross join lateral (select k.no from ${schema}.entity k where k.tenant = i.tenant and k.type = :type and k.id = :id limit 1) e
 cross join lateral (select 1
                       from (select h.instance, h.entity_no, h.version from ${schema}.queue_held h
                             union all
                             select u.instance, u.entity_no, u.version from ${schema}.queue_undecided u
                             union all
                             select w.instance, w.entity_no, w.version from ${schema}.queue_item w) t
                      where t.instance = i.no and t.entity_no = e.no and t.version = :version
                      limit 1) held
 where q.name = :queue
 order by i.id
 limit 1
