-- Records the events that a checkpoint or a gate commit gives up, each with the failure for which its entity is parked.
-- MUST precede park-entities.sql and unpark-entities.sql, which replace that failure. The first outcome of an event stays.
-- Reads: parked_entity by primary key, event by (entity_no, version) · Writes: event_outcome
-- Locks: the new rows, and the events with a cause FOR SHARE. An erasure then waits and removes the cause, or else none is stored.
insert into ${schema}.event_outcome (entity_no, version, attachment, outcome, attempts, cause)
select n.entity_no, n.version, :attachment, n.outcome,
       coalesce(case when n.outcome = 'FELL_BACK' then least(b.fallback_attempts, b.event_attempts) end, 0),
       (select case when n.outcome = 'FELL_BACK' then b.summary else pg_catalog.split_part(b.cause, pg_catalog.chr(10), 1) end
          from ${schema}.event e
         where e.entity_no = b.entity_no and e.version = b.version and e.headers -> 'fanout-erased' is null
           for share skip locked)
  from unnest(:entities::bigint[], :versions::bigint[], :outcomes::text[]) n (entity_no, version, outcome)
  left join lateral (select k.* from ${schema}.parked_entity k
                      where k.attachment = :attachment and k.entity_no = n.entity_no and k.version = n.version limit 1) b on true
on conflict do nothing
