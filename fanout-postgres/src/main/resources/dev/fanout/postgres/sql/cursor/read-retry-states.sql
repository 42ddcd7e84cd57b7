-- Reads the retry states (see Parked.RetryState) of entities that are parked for a child, or else for the :instance of its queue.
-- The count is that of read-event-attempts.sql.
-- Reads: entity, parked_entity, queue, queue_instance and queue_block by their keys · Locks: nothing
select n.tenant, n.type, n.id, s.failures, s.in_fallback, s.retryable, s.automatic, s.awaits_node, s.scheduled_retries,
       (extract(epoch from s.last_tried_at) * 1000000)::bigint, s.wish
  from unnest(:tenants::text[], :types::text[], :ids::text[]) n (tenant, type, id)
 cross join lateral (select k.no from ${schema}.entity k where k.tenant = n.tenant and k.type = n.type and k.id = n.id limit 1) t
 cross join lateral (
       select case when b.event_version = b.version then b.event_attempts when b.rejected_by is null then 1 else 0 end as failures,
              b.event_version = b.version and b.summary is not null as in_fallback, b.retryable_attempt = b.attempts as retryable,
              b.automatic_attempt = b.attempts as automatic, b.rejected_by is not null and b.event_version is null as awaits_node,
              b.scheduled_retries, b.last_tried_at, b.wish
         from ${schema}.parked_entity b
        where :instance::text is null and b.attachment = :attachment and b.entity_no = t.no
        union all
       select b.attempts, false, true, b.automatic, false, b.scheduled_retries, b.tried_at, null
         from ${schema}.queue_block b
        where b.entity_no = t.no and b.parked
          and b.instance = (select i.no from ${schema}.queue_instance i
                             where i.queue = (select q.no from ${schema}.queue q where q.name = :queue)
                               and i.tenant = n.tenant and i.id = :instance and i.removed_at is null)
        limit 1) s
