-- Counts the events of the history: as many as the versions of all entities add up to, but for what was pruned. Where ten million
-- entities would have to be read, the planner's estimate does: no rebuild is to wait for a total that is only shown.
-- Parameters: none
-- Reads: entity, all of it, unless it is huge: once for each rebuild · Locks: nothing
select case when (select c.reltuples from pg_catalog.pg_class c where c.oid = '${schema}.entity'::regclass) > 10000000
            then (select greatest(c.reltuples, 0)::bigint from pg_catalog.pg_class c where c.oid = '${schema}.event'::regclass)
            else (select coalesce(sum(t.version), 0)::bigint from ${schema}.entity t) end
