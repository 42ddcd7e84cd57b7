-- Appends one event to each of so many entities, of the type that Way names.
-- Parameters: 1 entities · 2 payload
with changed as (
    update thing set changes = changes + 1
     where id in (select 'e' || n from generate_series(0, ? - 1) n)
    returning id, changes),
written as (
    insert into hand.event (entity, version, type, payload)
    select id, changes, 'thing.changed', ?::jsonb from changed
    returning entity, version)
insert into hand.outbox (entity, version) select entity, version from written
