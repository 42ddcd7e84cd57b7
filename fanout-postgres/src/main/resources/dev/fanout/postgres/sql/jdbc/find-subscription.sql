-- Finds the subscriptions that write into the schema, or have not finished their first copy.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select 'is the target of subscription ' || s.subname
       || '. Drop it once the writers of the old database have stopped and their last commit has arrived' as reason,
       false as permanent
  from pg_catalog.pg_subscription_rel r
  join pg_catalog.pg_class c on c.oid = r.srrelid
  join pg_catalog.pg_subscription s on s.oid = r.srsubid
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relname = 'incarnation'
   and (s.subenabled or exists (select from pg_catalog.pg_subscription_rel u where u.srsubid = s.oid and u.srsubstate in ('i', 'd')))
 order by s.subname
