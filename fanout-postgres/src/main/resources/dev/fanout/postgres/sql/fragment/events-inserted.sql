-- This backend's count of inserted events, in every schema. It may still include earlier transactions.
(select coalesce(sum(pg_catalog.pg_stat_get_xact_tuples_inserted(c.oid)), 0)::bigint
          from pg_catalog.pg_class c where c.relname = 'event' and c.relkind = 'r')
