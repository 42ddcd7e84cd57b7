-- Stores the last failure of children's partitions, with its facts. Omits those whose attachment no longer exists.
-- Reads: attachment by primary key, entity by name · Writes: failure by primary key · Locks: those rows, and the attachments' keys
insert into ${schema}.failure (attachment, partition, cause, failed_at, described_at, kind, entity_no, event_type, version, retry_at, suspect,
                               held_at, grace_until)
select n.attachment, n.partition, n.cause, t.at, t.at, n.kind,
       (select e.no from ${schema}.entity e where e.tenant = n.tenant and e.type = n.type and e.id = n.id),
       n.event_type, n.version::bigint, t.at + n.retry_millis::bigint * interval '1 millisecond', n.suspect::boolean,
       case when n.holds::boolean then t.at end, t.at + nullif(n.grace_millis::bigint, 0) * interval '1 millisecond'
  from unnest(:attachments::integer[], :partitions::integer[], :causes::text[], :kinds::text[], :tenants::text[], :types::text[],
              :ids::text[], :event_types::text[], :versions::text[], :retry_millis::text[], :suspects::text[], :holds::text[],
              :grace_millis::text[])
       n (attachment, partition, cause, kind, tenant, type, id, event_type, version, retry_millis, suspect, holds, grace_millis)
  join ${schema}.attachment a on a.no = n.attachment
 cross join pg_catalog.clock_timestamp() t (at)
 order by n.attachment, n.partition
on conflict (attachment, partition) do update
   set failed_at = excluded.failed_at, cause = excluded.cause, described_at = excluded.described_at, kind = excluded.kind,
       entity_no = excluded.entity_no, event_type = excluded.event_type, version = excluded.version,
       retry_at = excluded.retry_at, suspect = excluded.suspect, held_at = excluded.held_at, grace_until = excluded.grace_until
