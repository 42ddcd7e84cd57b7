-- Returns whether a timer is due, and the microseconds until the next one that is not, or null.
-- Parameters: none
-- Reads: timer, two probes of timer_fire_at · Locks: nothing
select (select t.fire_at from ${schema}.timer t where t.fire_at <= pg_catalog.statement_timestamp() order by t.fire_at limit 1) is not null,
       (select pg_catalog.ceil(extract(epoch from t.fire_at - pg_catalog.statement_timestamp()) * 1000000)::bigint
          from ${schema}.timer t where t.fire_at > pg_catalog.statement_timestamp() order by t.fire_at limit 1)
