-- Stores which database has delivered a child's events, and whether it may take the child's store over from another database.
--
-- Nodes of the previous release keep working. They ignore both columns, and write to a store whichever database owns it.

-- Names this schema among all clusters. A standby has the same name, and a dump or an upgraded cluster has another.
-- External stores keep the text, so its format MUST NOT change.
create function ${schema}.identify_database() returns text
language plpgsql as $$
begin
    return (select pg_catalog.format('schema %s of database %s in cluster %s #%s/%s',
                                     n.nspname, d.datname, (${schema}.timeline()).system, d.oid, n.oid)
              from pg_catalog.pg_namespace n, pg_catalog.pg_database d
             where n.oid = '${schema}'::pg_catalog.regnamespace and d.datname = pg_catalog.current_database());
end
$$;

-- The function reads only catalogs.
grant execute on function ${schema}.identify_database to public;

-- Both hold a name from identify_database, so that a copy of the database inherits no right.
alter table ${schema}.attachment add column store_writer text; -- the database that attached the child, or last wrote to its store
alter table ${schema}.attachment add column takeover_by text; -- the database that may take the child's store over once
alter table ${schema}.attachment alter store_writer set default ${schema}.identify_database();

-- If no node has run since the schema was copied or moved, the database of the last incarnation has delivered the events.
update ${schema}.attachment
   set store_writer = (
       select case when (i.system, i.database_oid, i.table_oid) = (t.system, o.database_oid, o.table_oid)
                   then ${schema}.identify_database()
                   else pg_catalog.format('schema %s of database %s in cluster %s #', n.nspname, i.database_name, i.system) end
         from ${schema}.incarnation i, ${schema}.timeline() t, ${schema}.origin() o, pg_catalog.pg_namespace n
        where n.oid = '${schema}'::pg_catalog.regnamespace
        order by i.no desc limit 1);
