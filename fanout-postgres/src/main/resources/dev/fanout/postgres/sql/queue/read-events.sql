-- Reads events by their entities and versions.
-- Parameters: 1 entities (bigint[]) · 2 versions (bigint[]); one that occurs twice is read once
-- Returns the columns of read-log.sql; position and committed_at are 0.
-- Reads: event and entity by one probe per event · Locks: nothing
select 0::bigint as position, 0::bigint as committed_at, 0::bigint as tenant_seq,
       ${include:event-columns true}
  from (select distinct u.entity_no, u.version from unnest(?::bigint[], ?::bigint[]) u (entity_no, version)) k
 cross join lateral (select v.*, t.tenant, t.type as entity_type, t.id as entity_id
                       from ${schema}.event v
                       join ${schema}.entity t on t.no = v.entity_no
                      where v.entity_no = k.entity_no and v.version = k.version
                     offset 0) e
