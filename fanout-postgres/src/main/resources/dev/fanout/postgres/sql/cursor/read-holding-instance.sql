-- Reads the first instance of a queue whose filter holds an event back.
-- Reads: queue and entity by name; queue_instance by queue_instance_id; queue_undecided by primary key · Locks: nothing
select i.id
  from ${schema}.queue q
  join ${schema}.queue_instance i on i.queue = q.no and i.tenant = :tenant and i.removed_at is null
 cross join lateral (select k.no from ${schema}.entity k where k.tenant = i.tenant and k.type = :type and k.id = :id limit 1) e
 cross join lateral (select from ${schema}.queue_undecided u where u.instance = i.no and u.entity_no = e.no and u.version = :version limit 1) held
 where q.name = :queue
 order by i.id
 limit 1
