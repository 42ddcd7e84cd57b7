-- Deletes the entities of pruned events that had no id. An entity stays if the application has appended to it or erased it, and
-- waits while a row refers to it. This is a separate statement, so that other applications need no right to delete entities.
-- MUST NOT run while unindexed-references.sql finds a table: each entity would scan it.
-- LIKE '%' implies the predicate of those indexes. PostgreSQL 17 would drop IS NOT NULL as redundant, and then not use them.
-- Parameters: 1 row limit
-- Reads: expired_entity; the referring tables by their _reference indexes · Writes: expired_entity, entity · Locks: those rows
with taken as (
    delete from ${schema}.expired_entity k
     where k.no = any (array(
           select x.no from ${schema}.expired_entity x
            where not exists (select from ${schema}.queue_delivered d where d.entity_no = x.no and d.tenant like '%' offset 0)
              and not exists (select from ${schema}.queue_block b where b.entity_no = x.no and b.tenant like '%' offset 0)
              and not exists (select from ${schema}.tenant_log t where t.entity_no = x.no and t.tenant like '%' offset 0)
            order by x.no limit ?))
    returning k.no
)
delete from ${schema}.entity e
 where e.no = any (array(select t.no from taken t)) and e.version = 1 and pg_catalog.strpos(e.id, 'fanout-unordered-') = 1
   and not exists (select from ${schema}.event v where v.entity_no = e.no offset 0)
   and not exists (select from ${schema}.timer t where t.entity_id = e.id and t.entity_type = e.type offset 0)
