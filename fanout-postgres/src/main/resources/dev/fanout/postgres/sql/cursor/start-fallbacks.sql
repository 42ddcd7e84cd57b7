-- Hands the events that have used up their attempts to the fallback (see EventAttempts.endAttempts). MUST NOT replace a pending request,
-- which may be a discard.
-- Reads, writes: parked_entity by a range of the primary key · Locks: the rows that change, in the order of park-entities.sql
update ${schema}.parked_entity b
   set summary = pg_catalog.split_part(b.cause, pg_catalog.chr(10), 1), fallback_attempts = b.event_attempts,
       retryable_attempt = b.attempts, automatic_attempt = b.attempts, other_failures = 0, scheduled_retries = 0,
       wish = coalesce(b.wish, 'REQUEUE'), wish_up_to = coalesce(b.wish_up_to, b.version),
       asks = b.asks + (b.wish is null)::integer, asked_at = coalesce(b.asked_at, pg_catalog.clock_timestamp())
 where b.attachment = :attachment and b.entity_no = any (array(
       select k.entity_no from ${schema}.parked_entity k
        where k.attachment = :attachment and k.entity_no between :first_entity and :last_entity and k.partition = :partition
          and k.event_version = k.version and k.summary is null
          and (k.event_attempts >= :calls or k.event_attempts > 0 and k.retryable_attempt is distinct from k.attempts)
        order by k.entity_no for no key update))
