-- Stores the row counts of a rebuild's tables and copies.
-- Writes: rebuild by primary key · Locks: that row
update ${schema}.rebuild r
   set live_rows = :live_rows::bigint[], copy_rows = :copy_rows::bigint[], last_counted_at = pg_catalog.statement_timestamp(),
       previous_live_rows = r.live_rows, first_counted_at = coalesce(r.first_counted_at, pg_catalog.statement_timestamp())
 where r.no = :rebuild
