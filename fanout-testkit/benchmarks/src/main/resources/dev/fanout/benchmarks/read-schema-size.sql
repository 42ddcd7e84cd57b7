-- The bytes of all of fanout's tables, with their indexes.
select sum(pg_total_relation_size(c.oid))::bigint from pg_class c where c.relnamespace = 'fanout'::regnamespace and c.relkind = 'r'
