-- Delivers the tombstones of erased events that hold back their entities: as dead items, or until a scheduled retry. Their retries
-- start afresh. A tombstone that fails after the grace period is left alone.
-- Parameters: 1 entity numbers (bigint[]) · 2 grace period (microseconds)
-- Reads: erasure by primary key, queue_held by queue_held_reference · Writes: queue_held · Locks: the changed rows, skipping locked ones
update ${schema}.queue_held h
   set state = 'WAITING', due_at = now(), failures = 0, scheduled_retries = least(h.scheduled_retries, 1), scheduled_due_at = null
 where h.ctid = any (array(
       select k.ctid from pg_catalog.unnest(?::bigint[]) n (entity_no)
        cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
        cross join lateral (
              select b.ctid from ${schema}.queue_held b
               where b.entity_no = r.entity_no and b.tenant = r.tenant
                 and case b.state when 'DEAD' then b.holds_entity and b.retryable_attempt = b.attempts
                                  when 'WAITING' then b.due_at > now() and (b.scheduled_retries > 0 or b.failed_attempts is not null) end
                 and b.version < r.version and b.held_at < r.erased_at + ?::bigint * interval '1 microsecond'
                 for no key update skip locked) k))
