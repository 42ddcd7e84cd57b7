-- Returns a relation's qualified name, its name, its kind and its inheritance children other than partitions.
-- Parameters: 1 relation
select pg_catalog.format('%s.%I', c.relnamespace::regnamespace, c.relname), c.relname, c.relkind::text,
       array(select i.inhrelid::bigint from pg_catalog.pg_inherits i
              where i.inhparent = c.oid and c.relkind <> 'p' order by i.inhrelid::regclass::text)
  from pg_catalog.pg_class c
 where c.oid = ?::oid
