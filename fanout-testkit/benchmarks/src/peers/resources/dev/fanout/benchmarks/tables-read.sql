-- A reader's lookup of one row. Also returns whether a switch holds its lock on the live table.
-- Parameters: 1 id
select exists (select from purchase where id = ?),
       exists (select from pg_locks
                where relation = 'purchase'::regclass and mode = 'ExclusiveLock' and granted
                  and database = (select oid from pg_database where datname = current_database()))
