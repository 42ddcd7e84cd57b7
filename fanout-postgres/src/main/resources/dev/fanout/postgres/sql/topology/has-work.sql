-- Returns whether queue instances or a running rebuild are stored under a name.
-- Parameters: 1 child · 2 child
-- Reads: queue, rebuild (small); queue_instance, one probe of queue_instance_change · Locks: nothing
select exists (select from ${schema}.queue q
                cross join lateral (select from ${schema}.queue_instance i where i.queue = q.no order by i.change limit 1) i
                where q.name = ?)
       or exists (select from ${schema}.rebuild r where r.child = ? and r.ended_at is null)
