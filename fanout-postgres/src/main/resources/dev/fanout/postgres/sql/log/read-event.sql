-- Reads one event of an entity's history, published or not, so that awaitApplied can evaluate the child's filter on it.
-- Parameters: 1 tenant · 2 type · 3 id · 4 version
-- Returns the columns of read-log.sql, with 0 for the position, the time of publication and the tenant sequence.
-- Reads: entity by its unique key, event by (entity, version) · Locks: nothing
select 0::bigint as position, 0::bigint as committed_at, 0::bigint as tenant_seq,
       ${include:event-columns true}
  from (select n.no, n.tenant, n.type as entity_type, n.id as entity_id from ${schema}.entity n) t
  join ${schema}.event e on e.entity_no = t.no
 where t.tenant = ? and t.entity_type = ? and t.entity_id = ? and e.version = ?
