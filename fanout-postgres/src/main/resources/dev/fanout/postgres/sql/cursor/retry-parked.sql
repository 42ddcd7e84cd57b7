-- Requests a requeue of the parked entities that are due under a retry schedule. MUST NOT replace a pending request, which may be a discard.
-- :micros holds the intervals. :stale_micros is null for a declared schedule, or else the age at which automatic retries end.
-- Entities with the same number of retries have the same interval, so the due ones are one range of parked_entity_retry for each number.
-- The upgrade gives a large table no such index. Each range would then cost a scan, so "scanned" applies the same rule in a single one.
-- Returns the number of entities.
-- Reads: parked_entity by parked_entity_retry, two probes per number of retries; pg_index · Writes: parked_entity by primary key
-- Locks: the due rows, skipping locked ones
with recursive schedule as materialized (
    select :micros::bigint[] as micros, pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond' as stale_until,
           exists (select from pg_catalog.pg_index i
                    where i.indexrelid = pg_catalog.to_regclass('${schema}.parked_entity_retry') and i.indisvalid) as has_index
), steps (automatic, retries) as (
    select s.stale_until is not null, -1 from schedule s where s.has_index
    union all
    select n.automatic, n.scheduled_retries
      from steps p
     cross join lateral (select coalesce(k.automatic_attempt = k.attempts, false) as automatic, k.scheduled_retries
                           from ${schema}.parked_entity k
                          where k.attachment = :attachment and k.wish is null
                            and (k.retryable_attempt = k.attempts or k.automatic_attempt = k.attempts)
                            and (coalesce(k.automatic_attempt = k.attempts, false), k.scheduled_retries) > (p.automatic, p.retries)
                          order by 1, 2 limit 1) n
), indexed as (
    select b.entity_no
      from schedule s
      join steps p on p.retries >= 0 and (s.stale_until is null or p.retries < pg_catalog.cardinality(s.micros))
     cross join lateral (select k.entity_no from ${schema}.parked_entity k
                          where k.attachment = :attachment and k.wish is null
                            and (k.retryable_attempt = k.attempts or k.automatic_attempt = k.attempts)
                            and coalesce(k.automatic_attempt = k.attempts, false) = p.automatic and k.scheduled_retries = p.retries
                            and (s.stale_until is not null or k.retryable_attempt = k.attempts)
                            and k.last_tried_at > coalesce(s.stale_until, '-infinity')
                            and k.last_tried_at <= pg_catalog.statement_timestamp()
                                    - s.micros[least(p.retries + 1, pg_catalog.cardinality(s.micros))] * interval '1 microsecond'
                          order by k.last_tried_at
                            for no key update skip locked) b
), scanned as (
    select b.entity_no
      from schedule s
      join ${schema}.parked_entity b on b.attachment = :attachment
     where not (select has_index from schedule) and b.wish is null
       and case when s.stale_until is null then b.retryable_attempt = b.attempts
                else b.automatic_attempt = b.attempts and b.scheduled_retries < pg_catalog.cardinality(s.micros)
                     and b.last_tried_at > s.stale_until end
       and b.last_tried_at <= pg_catalog.statement_timestamp()
               - s.micros[least(b.scheduled_retries + 1, pg_catalog.cardinality(s.micros))] * interval '1 microsecond'
       for no key update of b skip locked
), requested as (
    update ${schema}.parked_entity b
       set wish = 'REQUEUE', wish_up_to = 0, asks = b.asks + 1, asked_at = pg_catalog.clock_timestamp(),
           scheduled_retries = b.scheduled_retries + 1
     where b.attachment = :attachment
       and b.entity_no = any (array(select entity_no from indexed union all select entity_no from scanned limit :limit))
    returning b.entity_no
)
select count(*) from requested
