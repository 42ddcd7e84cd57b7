-- Appends one event to each of so many entities, of the types that Way names.
-- Parameters: 1 entities · 2 payload
with changed as (
    insert into hand.entity as e (version, tenant, type, id)
    select 1, 'default', 'thing', 'e' || n from generate_series(0, ? - 1) n
    on conflict (tenant, type, id) do update set version = e.version + 1
    returning no, version),
written as (
    insert into hand.event (entity_no, version, id, type, payload)
    select no, version, gen_random_uuid(), 'thing.changed', ?::jsonb from changed
    returning seq)
insert into hand.outbox (event_seq, stream, partition) select seq, 1, 0 from written
