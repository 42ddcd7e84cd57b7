-- Stores the tables' sizes unless they were sampled in the last 50 minutes, and removes the samples that are over 25 hours old.
-- Parameters: none
-- Reads: catalogs and file sizes · Writes: size_sample (small) · Locks: ACCESS SHARE on each table, briefly · Index: none needed
with expired as (
    delete from ${schema}.size_sample s where s.sampled_at not between now() - interval '25 hours' and now() + interval '1 hour'
)
insert into ${schema}.size_sample (name, sampled_at, bytes)
select c.relname, now(), coalesce(pg_catalog.pg_total_relation_size(c.oid), 0)
  from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 where n.nspname = '${name}' and c.relkind = 'r'
   and not exists (select from ${schema}.size_sample s where s.sampled_at > now() - interval '50 minutes')
on conflict do nothing
