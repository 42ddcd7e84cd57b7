-- Reads which event of a parked entity failed last, how often that event has failed, its summary, and whether it is retryable (see EventAttempts.Count).
-- Reads: parked_entity by its primary key · Locks: nothing
select b.version, case when b.event_version = b.version then b.event_attempts when b.rejected_by is null then 1 else 0 end,
       case when b.event_version = b.version then b.summary end, b.retryable_attempt is not distinct from b.attempts
           or b.rejected_by is not null and b.event_version is null,
       b.cause, case when b.undecided_version = b.version
                     then greatest(0, extract(epoch from pg_catalog.clock_timestamp() - b.undecided_since) * 1000)::bigint else 0 end
  from ${schema}.parked_entity b where b.attachment = :attachment and b.entity_no = :entity
