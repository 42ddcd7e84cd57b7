-- Joins the event and its entity for event-columns.sql in publish.sql and publish-numbered.sql.
-- Requires: p, a row of placed
-- LATERAL .. LIMIT 1 leaves a probe per row as the only plan, whatever the statistics say.
left join lateral (select * from ${schema}.event v where v.seq = p.event_seq and :with_events limit 1) e on true
  left join lateral (select n.tenant, n.type as entity_type, n.id as entity_id
                       from ${schema}.entity n where n.no = e.entity_no limit 1) t on true
