-- Delivers the tombstones of erased events that hold back their entities: as dead items, or until a scheduled retry. Their retries
-- start afresh. A tombstone that fails after the grace period is left alone.
-- Parameters: 1 grace period (microseconds)
-- Reads: all of queue_held; erasure by one probe per such row · Writes: queue_held · Locks: the changed rows, skipping locked ones
update ${schema}.queue_held h
   set state = 'WAITING', due_at = now(), failures = 0, scheduled_retries = least(h.scheduled_retries, 1), scheduled_due_at = null
 where h.ctid = any (array(
       select b.ctid from ${schema}.queue_held b
        cross join lateral (select r.version, r.erased_at from ${schema}.erasure r where r.entity_no = b.entity_no limit 1) r
        where case b.state when 'DEAD' then b.holds_entity and b.retryable_attempt = b.attempts
                           when 'WAITING' then b.due_at > now() and (b.scheduled_retries > 0 or b.failed_attempts is not null) end
          and b.version < r.version and b.held_at < r.erased_at + ?::bigint * interval '1 microsecond'
          for no key update of b skip locked))
