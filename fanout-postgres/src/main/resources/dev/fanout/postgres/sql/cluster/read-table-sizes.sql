-- Reads each table's size with its indexes and TOAST data, largest first, and extrapolates its growth since the oldest sample to a day.
-- Parameters: none
-- Returns name, bytes, and bytes per day or null if no sample is a minute old.
-- Reads: catalogs and file sizes, no table rows; size_sample by primary key · Locks: ACCESS SHARE on each table, briefly
with sized as materialized (
    select c.relname::text as name, coalesce(pg_catalog.pg_total_relation_size(c.oid), 0) as bytes
      from pg_catalog.pg_class c
      join pg_catalog.pg_namespace n on n.oid = c.relnamespace
     where n.nspname = '${name}' and c.relkind = 'r'
)
select t.name, t.bytes,
       (select ((t.bytes - s.bytes) * 86400.0 / extract(epoch from now() - s.sampled_at))::bigint
          from ${schema}.size_sample s
         where s.name = t.name collate "default" and s.sampled_at <= now() - interval '1 minute'
         order by s.sampled_at limit 1)
  from sized t
 order by t.bytes desc, t.name
