-- Puts events into the lines of a queue's instances, in the transaction that moves the queue's cursor.
-- Parameters: 1 stream · 2 partition · 3 positions (bigint[], ascending) · 4 instances (bigint[]) · 5 entity numbers (bigint[]) · 6 versions (bigint[])
-- Reads: queue_instance by primary key; queue_delivered, one probe per item · Writes: queue_delivered, queue_item (insert)
-- Locks: the new rows; instance and entity FOR KEY SHARE, by the foreign keys, which no append and no change of an instance waits for
-- MUST follow advance-many.sql and lock-lines.sql in its transaction: only the owner of the partition inserts its places.
-- What the ledger has already is left out, and what is older than that, so that running again puts nothing into a line twice, nor behind
-- a newer event of its entity. An instance that was removed gets nothing. MUST insert the items in the order of the positions, which is version order per entity: their numbers are drawn as they are
-- inserted.
-- LIMIT and OFFSET keep the probes probes: as a join, a table that was empty when this was planned is read whole for each item.
with fresh as (
    insert into ${schema}.queue_delivered (stream, partition, position, instance, entity_no, version, tenant)
    select p.stream, p.partition, n.position, n.instance, n.entity_no, n.version, i.tenant
      from (select ?::integer as stream, ?::integer as partition) p
     cross join unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[]) n (position, instance, entity_no, version)
     cross join lateral (select s.tenant, s.removed_at from ${schema}.queue_instance s where s.no = n.instance limit 1) i
     where i.removed_at is null
       and not exists (select from ${schema}.queue_delivered d
                        where d.instance = n.instance and d.entity_no = n.entity_no and d.version > n.version offset 0)
    on conflict (instance, entity_no, version) do nothing
    returning position, instance, entity_no, version, tenant
)
insert into ${schema}.queue_item (instance, entity_no, version, tenant)
select f.instance, f.entity_no, f.version, f.tenant
  from fresh f
 order by f.position
