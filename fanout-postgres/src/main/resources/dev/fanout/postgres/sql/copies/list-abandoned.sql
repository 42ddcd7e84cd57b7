-- Lists the schemas of copies whose rebuild was cancelled, has ended, or no longer exists. Names them as find.sql does.
-- Omits those that this role cannot drop, unless the child's own rebuild waits for the drop, so that they fail no other rebuild.
-- Reads: pg_namespace, rebuild, attachment · Locks: nothing
with named as (select r.child, r.attachment, r.ended_at, :prefix || r.no || '_' || floor(date_part('epoch', r.began_at))::bigint as schema
                 from ${schema}.rebuild r)
select n.nspname
  from pg_catalog.pg_namespace n
 where n.nspname ~ ('^' || :prefix || '[0-9]+_[0-9]+$')
   and not exists (select from named r join ${schema}.attachment a on a.no = r.attachment where r.ended_at is null and n.nspname = r.schema)
   and (pg_catalog.pg_has_role(n.nspowner, 'USAGE') or exists (select from named r where r.child = :child and n.nspname = r.schema))
