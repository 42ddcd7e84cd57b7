-- Reads the whole history in the order of a rebuild: its floor.
select e.entity_no, e.version, e.size, e.id, e.type, e.deleted, e.headers::text, e.occurred_at, t.tenant, t.type, t.id,
       e.payload::text
  from fanout.event e join fanout.entity t on t.no = e.entity_no
 order by e.entity_no, e.version
