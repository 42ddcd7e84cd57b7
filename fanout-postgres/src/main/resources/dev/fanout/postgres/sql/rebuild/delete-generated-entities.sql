-- Deletes the :entities of pruned events that had no id. An entity stays if the application has appended to it or erased it,
-- or if a row still refers to it. This is a separate statement, so that other applications need no right to delete entities.
-- Five foreign keys have no index, so each deleted row scans their tables. The limit keeps that to 2 GB for a batch.
-- Reads: queue_delivered, queue_block and tenant_log, all of them · Writes: entity · Locks: those rows
delete from ${schema}.entity e
 where e.version = 1 and e.no = any (array(
       select pg_catalog.unnest(:entities::bigint[])
       except
       (select d.entity_no from ${schema}.queue_delivered d
        union all select b.entity_no from ${schema}.queue_block b
        union all select t.entity_no from ${schema}.tenant_log t)
       limit (select pg_catalog.floor(2e9 / (1 + sum(pg_catalog.pg_relation_size(('${schema}.' || t.name)::pg_catalog.regclass))))
                from pg_catalog.unnest('{queue_item,queue_held,queue_delivered,queue_block,tenant_log}'::text[]) t (name))))
