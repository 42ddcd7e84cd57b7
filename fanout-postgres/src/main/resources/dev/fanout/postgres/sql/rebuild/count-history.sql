-- Counts the events in the history as the sum of all entity versions, less pruned events. From ten million entities on, it uses
-- the planner's estimate: the total is only displayed and must not delay the rebuild.
-- Parameters: none
-- Reads: entity, all of it, unless it is huge: once for each rebuild · Locks: nothing
select case when (select c.reltuples from pg_catalog.pg_class c where c.oid = '${schema}.entity'::regclass) > 10000000
            then (select greatest(c.reltuples, 0)::bigint from pg_catalog.pg_class c where c.oid = '${schema}.event'::regclass)
            else (select coalesce(sum(t.version), 0)::bigint from ${schema}.entity t) end
