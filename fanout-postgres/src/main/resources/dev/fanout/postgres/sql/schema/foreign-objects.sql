-- Lists up to three tables, views, sequences, types or functions in a schema in which fanout is not installed.
-- Objects of extensions and a history table do not count. One statement, so a concurrent install is seen whole or not at all.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select o.name
  from (select c.tableoid, c.oid, c.relnamespace, c.relname from pg_catalog.pg_class c
         where c.relkind in ('r', 'p', 'v', 'S') and c.relname <> 'flyway_schema_history'
        union all
        select t.tableoid, t.oid, t.typnamespace, t.typname from pg_catalog.pg_type t where t.typcategory not in ('A', 'C')
        union all
        select p.tableoid, p.oid, p.pronamespace, p.proname from pg_catalog.pg_proc p) o (catalog, id, namespace, name)
 where o.namespace = pg_catalog.to_regnamespace('${schema}')
   and not exists (select from pg_catalog.pg_depend d where d.classid = o.catalog and d.objid = o.id and d.deptype = 'e')
   and not exists (select from pg_catalog.pg_class c
                    where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relname = 'outbox_lane_0')
 order by o.name
 limit 3
