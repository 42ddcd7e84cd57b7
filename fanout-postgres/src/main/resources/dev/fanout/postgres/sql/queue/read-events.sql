-- Reads events by their entities and versions.
-- Parameters: 1 entities (bigint[]) · 2 versions (bigint[]); one that occurs twice is read once
-- Returns the columns of read-log.sql; position and committed_at are 0.
-- Reads: event and entity by one probe per event · Locks: nothing
select 0::bigint, 0::bigint, e.*
  from (select distinct u.entity_no, u.version from unnest(?::bigint[], ?::bigint[]) u (entity_no, version)) k
 cross join lateral (select v.entity_no, v.version, v.size, v.id, v.type, v.deleted, v.headers::text,
                            (date_part('epoch', v.occurred_at) * 1000000)::bigint,
                            t.tenant, t.type as entity_type, t.id as entity_id, v.payload::text
                       from ${schema}.event v
                       join ${schema}.entity t on t.no = v.entity_no
                      where v.entity_no = k.entity_no and v.version = k.version
                     offset 0) e
