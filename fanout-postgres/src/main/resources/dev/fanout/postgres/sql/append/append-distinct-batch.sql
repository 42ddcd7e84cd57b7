-- Appends one event on one route to each of many distinct entities, in the caller's transaction. No append has an expected version,
-- a source version or a key, so none can be refused. Other batches use append-batch.sql.
--
-- The arrays have one element per append, except for the wakes, which have one per lane.
-- Returns one row: the versions, in the order of the parameters.
-- Reads and writes: entity, event, outbox. Locks: the entities' rows by (tenant, type, id), until the transaction ends.
-- Index: entity (tenant, type, id).
-- The upsert MUST sort as the function append_batch does. It locks existing and new entities in that one order.
-- MUST stay a chain, as in append-one.sql: entity's lock, event, outbox id, wake.
-- MUST draw seq and the outbox ids in the order of the parameters. OFFSET 0 keeps each draw behind its sort.
-- Every row has a match in both joins. FULL rules out a nested loop, which a low row estimate would make quadratic.
with given as (
    select *
      from unnest(:tenants::text[], :types::text[], :ids::text[], :states::text[], :event_ids::text[], :event_types::text[], :payloads::text[],
           :headers::text[], :tombstones::boolean[],
                  :lanes::integer[], :streams::integer[], :partitions::integer[])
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
      from (select * from locked order by nth offset 0) l
    returning seq, entity_no
), queued as (
    insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
    select ${schema}.outbox_id(o.lane), o.seq, o.lane, o.stream, o.partition
      from (select w.seq, l.lane, l.stream, l.partition
              from written w
              full join (select no, lane, stream, partition from locked) l on l.no = w.entity_no
             order by w.seq offset 0) o
    returning 1
)
select (select pg_catalog.array_agg(l.version order by l.nth) from locked l),
       (select pg_catalog.count(${schema}.wake(k.key, k.channel, a.always))
          from unnest(:wake_keys::bigint[], :wake_channels::text[]) k (key, channel), (values (:wake_always::boolean)) a (always)
         where (select pg_catalog.count(*) from queued) > 0)
