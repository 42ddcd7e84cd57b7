-- Lists a tenant's instances of a queue, for operators.
-- Parameters: 1 queue name · 2 tenant · 3 limit
-- Reads: queue, queue_instance by queue_instance_id, queue_behind by queue_behind_instance, queue_block by primary key · Locks: nothing
-- If an instance lags in several partitions, reports the most severe state.
select i.id, i.policy, i.in_flight, i.depth_limit, i.filter::text, i.function, i.config::text, b.state, b.cause, i.lost, i.discarded
  from ${schema}.queue_instance i
  left join lateral (select k.state, k.cause
                       from (select h.state, h.cause from ${schema}.queue_behind h where h.instance = i.no
                             union all
                             select case when o.parked then 'PARKED' else 'FAILING' end, o.cause
                               from ${schema}.queue_block o where o.instance = i.no) k
                      order by pg_catalog.array_position(array['PARKED', 'FAILING', 'SATURATED', 'CATCHING_UP'], k.state)
                      limit 1) b on true
 where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.tenant = ? and i.removed_at is null
 order by i.id
 limit ?
