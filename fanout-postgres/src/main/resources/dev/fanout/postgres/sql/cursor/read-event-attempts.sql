-- Reads which event of each given parked entity failed last, how often that event has failed, its summary, and whether it is retryable (see EventAttempts.Count).
-- Reads: parked_entity by its primary key · Locks: nothing
select b.version, case when b.event_version = b.version then b.event_attempts when b.rejected_by is null then 1 else 0 end,
       case when b.event_version = b.version then b.summary end, b.retryable_attempt is not distinct from b.attempts
           or b.rejected_by is not null and b.event_version is null,
       b.cause, case when b.undecided_version = b.version
                     then greatest(0, extract(epoch from pg_catalog.clock_timestamp() - b.undecided_since) * 1000)::bigint else 0 end,
       b.entity_no
  from unnest(:entities::bigint[]) n (entity_no)
 cross join lateral (select * from ${schema}.parked_entity p where p.attachment = :attachment and p.entity_no = n.entity_no limit 1) b
