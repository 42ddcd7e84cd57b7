-- Reads the number of each queue's latest change of an instance, or 0. Spares idle processes a read-changes.sql per declared instance.
-- Parameters: 1 queue names (text[])
-- Reads: queue, queue_instance by queue_instance_change: one probe per queue · Locks: nothing
select coalesce((select i.change from ${schema}.queue_instance i
                  where i.queue = (select q.no from ${schema}.queue q where q.name = w.name) order by i.change desc limit 1), 0)
  from unnest(?::text[]) with ordinality w (name, nth)
 order by w.nth
