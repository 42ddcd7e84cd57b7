-- The event columns that EventRowMapper reads. The statement adds position, committed_at (microseconds) and tenant_seq.
-- Requires: e, a row of event; the entity's tenant, entity_type and entity_id, each unambiguous
-- Argument: the condition under which headers and payload are returned. A parameter in it is bound twice.
e.entity_no, e.version, e.size, e.id as event_id, e.type as event_type, e.deleted,
       case when ${argument} then e.headers::text end as headers,
       (date_part('epoch', e.occurred_at) * 1000000)::bigint as occurred_at,
       tenant, entity_type, entity_id,
       case when ${argument} then e.payload::text end as payload
