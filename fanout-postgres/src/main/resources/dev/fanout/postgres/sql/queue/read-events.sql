-- Reads events by their entities and versions.
-- Parameters: 1 entities (bigint[]) · 2 versions (bigint[]); one that occurs twice is read once · 3 the size of the earlier events, in
--   bytes, from which the others are left out
-- Returns the columns of read-log.sql; position and committed_at are 0.
-- Reads: event and entity by one probe per event · Locks: nothing
select 0::bigint as position, 0::bigint as committed_at, 0::bigint as tenant_seq,
       ${include:event-columns true}
  from (select e.*, sum(e.size) over (order by k.nth rows unbounded preceding) - e.size as earlier
          from (select u.entity_no, u.version, min(u.nth) as nth from unnest(?::bigint[], ?::bigint[]) with ordinality u (entity_no, version, nth)
                 group by u.entity_no, u.version order by nth) k
         cross join lateral (select v.*, t.tenant, t.type as entity_type, t.id as entity_id
                               from ${schema}.event v
                               join ${schema}.entity t on t.no = v.entity_no
                              where v.entity_no = k.entity_no and v.version = k.version
                             offset 0) e) e
 where e.earlier < ?::bigint
