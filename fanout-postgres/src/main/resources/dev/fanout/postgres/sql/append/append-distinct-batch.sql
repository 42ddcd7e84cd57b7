-- Appends one event on one route to each of many distinct entities, in the caller's transaction. No append has an expected version,
-- a source version or a key, so none can be refused. Other batches use append-batch.sql.
--
-- Parameters, one element per append: 1 tenants text[] · 2 types text[] · 3 ids text[] · 4 states text[] (JSON or null)
--   · 5 event ids text[] · 6 event types text[] · 7 payloads text[] · 8 headers text[] (JSON or null) · 9 tombstones boolean[]
--   · 10 lanes int[] · 11 streams int[] · 12 partitions int[]
--   and then: 13 wake keys bigint[] (one per lane; null: no wake) · 14 wake channels text[] · 15 wake always boolean
-- Returns one row: the versions, in the order of the parameters.
-- Reads and writes: entity, event, outbox. Locks: the entities' rows by (tenant, type, id), until the transaction ends.
-- Index: entity (tenant, type, id).
-- The upsert MUST sort as the function append_batch does. It locks existing and new entities in that one order.
-- MUST stay a chain, as in append-one.sql: entity's lock, event, outbox id, wake.
-- Every row has a match in both joins. FULL rules out a nested loop, which a low row estimate would make quadratic.
with given as (
    select *
      from unnest(?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::boolean[],
                  ?::integer[], ?::integer[], ?::integer[])
           with ordinality g (tenant, type, id, state, event_id, event_type, payload, headers, deleted, lane, stream, partition, nth)
), changed as (
    insert into ${schema}.entity as e (version, tenant, type, id, deleted, state)
    select 1, g.tenant, g.type, g.id, g.deleted, g.state::jsonb
      from given g
     order by g.tenant collate "C", g.type collate "C", g.id collate "C"
    on conflict (tenant, type, id) do update
       set version = e.version + 1,
           deleted = excluded.deleted,
           state = coalesce(excluded.state, case when not excluded.deleted then e.state end)
    returning e.no, e.version, e.tenant, e.type, e.id
), locked as (
    select c.no, c.version, g.event_id, g.event_type, g.payload, g.headers, g.deleted, g.lane, g.stream, g.partition, g.nth
      from changed c
      full join given g on g.tenant = c.tenant and g.type = c.type and g.id = c.id
), written as (
    insert into ${schema}.event (entity_no, version, id, size, type, deleted, streams, payload, headers)
    select l.no, l.version, l.event_id::uuid, pg_catalog.octet_length(l.payload) + coalesce(pg_catalog.octet_length(l.headers), 0),
           l.event_type, l.deleted, array[l.stream], l.payload::jsonb, l.headers::jsonb
      from locked l
    returning seq, entity_no
), queued as (
    insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
    select ${schema}.outbox_id(l.lane), w.seq, l.lane, l.stream, l.partition
      from written w
      full join (select no, lane, stream, partition from locked) l on l.no = w.entity_no
    returning 1
)
select (select pg_catalog.array_agg(l.version order by l.nth) from locked l),
       (select pg_catalog.count(${schema}.wake(k.key, k.channel, a.always))
          from unnest(?::bigint[], ?::text[]) k (key, channel), (values (?::boolean)) a (always)
         where (select pg_catalog.count(*) from queued) > 0)
