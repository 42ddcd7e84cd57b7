-- Lists the schemas of copies whose rebuild was cancelled, has ended, or no longer exists. Names them as find.sql does.
-- Reads: pg_namespace, rebuild, attachment · Locks: nothing
-- Also returns whether a schema is that of the child's latest rebuild.
select n.nspname, exists (select from ${schema}.rebuild r
                           where r.child = :child and n.nspname = :prefix || r.no || '_' || floor(date_part('epoch', r.began_at))::bigint)
  from pg_catalog.pg_namespace n
 where n.nspname ~ ('^' || :prefix || '[0-9]+_[0-9]+$')
   and not exists (select from ${schema}.rebuild r join ${schema}.attachment a on a.no = r.attachment
                    where r.ended_at is null
                      and n.nspname = :prefix || r.no || '_' || floor(date_part('epoch', r.began_at))::bigint)
