-- Finds the declared tables that have pages, and so may have rows. Returns each one's quoted name, and whether the role sees all
-- its rows. Skips a name in a schema that the role cannot use, for which to_regclass would fail.
-- Reads: the catalog · Locks: each table, briefly, in ACCESS SHARE mode
select c.oid::regclass::text,
       pg_catalog.has_any_column_privilege(c.oid, 'SELECT') and not pg_catalog.row_security_active(c.oid)
  from unnest(:tables::text[]) name
 cross join lateral pg_catalog.parse_ident(name) parts
  join pg_catalog.pg_class c
    on c.oid = case when pg_catalog.cardinality(parts) = 1
                      or exists (select from pg_catalog.pg_namespace n
                                  where n.nspname = parts[1] and pg_catalog.has_schema_privilege(n.oid, 'USAGE'))
                    then pg_catalog.to_regclass(name) end
 where pg_catalog.pg_relation_size(c.oid) > 0
    or exists (select from pg_catalog.pg_partition_tree(c.oid) p where pg_catalog.pg_relation_size(p.relid) > 0)
    or c.relkind = 'r' and c.relhassubclass
 order by 1
