-- The tables whose foreign key to entity lacks its index, because they were too large for the migration that adds it.
select t.name from pg_catalog.unnest('{queue_item,queue_held,queue_delivered,queue_block,tenant_log}'::text[]) t (name)
 where (select x.indisvalid from pg_catalog.pg_index x
         where x.indexrelid = pg_catalog.to_regclass('${schema}.' || t.name || '_reference')) is not true
