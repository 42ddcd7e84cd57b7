-- Requests a requeue or a discard of the selected parked entities of a child. A later request replaces an earlier one.
-- A requeue starts the entity's retries afresh.
-- While a limit of attempts is not used up, the next pause follows the event's count instead.
-- Reads: entity by its unique key, parked_event by one backward probe of the primary key per entity · Writes: parked_entity, rebuild
-- Locks: those rows, in the order of their entities as in park-entities.sql: no deadlock with an owner that parks several
-- Returns how many entities it concerns.
with matching as materialized (
    select o.attachment, o.entity_no
      from ${schema}.parked_entity o
     where ${include:parked-selection}
     order by o.entity_no
       for update of o
), requested as (
    update ${schema}.parked_entity b
       set wish = :action, asks = b.asks + 1, asked_at = pg_catalog.clock_timestamp(),
           scheduled_retries = case when :action <> 'REQUEUE' then b.scheduled_retries
                                    when b.event_version = b.version and b.summary is null
                                     and b.event_attempts < (select a.max_attempts from ${schema}.attachment a where a.no = b.attachment)
                                    then b.event_attempts else 0 end,
           other_failures = case when :action = 'REQUEUE' then 0 else b.other_failures end,
           wish_up_to = coalesce((select p.version from ${schema}.parked_event p
                                   where p.attachment = b.attachment and p.entity_no = b.entity_no
                                   order by p.version desc limit 1), b.version)
      from matching m
     where b.attachment = m.attachment and b.entity_no = m.entity_no
    returning b.attachment, b.entity_no, b.wish
), incomplete as (
    ${include:mark-incomplete-rebuild}
)
select count(*) from requested
