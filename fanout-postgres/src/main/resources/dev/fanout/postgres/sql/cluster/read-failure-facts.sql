-- Reads the last failures of a child's partitions, except those that were stored without facts.
-- Reads: failure and entity by primary key · Locks: nothing
select f.partition, f.cause, f.kind, e.tenant, e.type, e.id, f.event_type, f.version, f.suspect, f.held_at = f.failed_at as holds,
       greatest(0, extract(epoch from f.retry_at - pg_catalog.clock_timestamp()) * 1000)::bigint as retry_millis
  from ${schema}.failure f
  left join lateral (select e.tenant, e.type, e.id from ${schema}.entity e where e.no = f.entity_no limit 1) e on true
 where f.attachment = :attachment and f.described_at = f.failed_at
 order by f.partition
