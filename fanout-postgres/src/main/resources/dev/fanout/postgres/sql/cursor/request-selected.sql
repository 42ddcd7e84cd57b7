-- Requests a requeue or a discard of given parked entities, each up to a version. A later request replaces an earlier one. An entity
-- that was released and parked again has another parking time, and is left out. A requeue starts the entity's retries afresh.
-- While a limit of attempts is not used up, the next pause follows the event's count instead.
-- The arrays are ordered by entity number.
-- Reads: parked_entity by primary key · Writes: parked_entity, rebuild
-- Locks: those rows, in the order of their entities as in park-entities.sql: no deadlock with an owner that parks several
-- Returns how many entities it concerns.
with matching as materialized (
    select b.attachment, b.entity_no, n.up_to
      from unnest(:entities::bigint[], :parked_at_micros::bigint[], :versions::bigint[]) n (entity_no, parked_at, up_to)
     cross join lateral (select o.attachment, o.entity_no from ${schema}.parked_entity o
                          where o.attachment = :attachment and o.entity_no = n.entity_no
                            and (extract(epoch from o.parked_at) * 1000000)::bigint = n.parked_at
                            for update) b
), requested as (
    update ${schema}.parked_entity b
       set wish = :action, asks = b.asks + 1, asked_at = pg_catalog.clock_timestamp(),
           scheduled_retries = case when :action <> 'REQUEUE' then b.scheduled_retries
                                    when b.event_version = b.version and b.summary is null
                                     and b.event_attempts < (select a.max_attempts from ${schema}.attachment a where a.no = b.attachment)
                                    then b.event_attempts else 0 end,
           other_failures = case when :action = 'REQUEUE' then 0 else b.other_failures end,
           wish_up_to = m.up_to
      from matching m
     where b.attachment = m.attachment and b.entity_no = m.entity_no
    returning b.attachment, b.entity_no, b.wish
), incomplete as (
    ${include:mark-incomplete-rebuild}
)
select count(*) from requested
