-- The entity types that the events_not_routed p reports for its stream.
-- A row that release 0.12 wrote last names them only in the cause, and has no details or outdated ones.
select t.type from ${schema}.stream r, pg_catalog.unnest(r.entity_types) t (type)
 where r.name = p.subject
   and case when p.details ->> 'cause' = p.cause then p.details -> 'entityTypes' @> pg_catalog.to_jsonb(t.type)
            else pg_catalog.strpos(p.cause, 'entity type ''' || t.type || '''') > 0 end
