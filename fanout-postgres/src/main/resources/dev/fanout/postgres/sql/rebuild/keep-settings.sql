-- Applies to a new generation the child's settings that changed during the backfill. MUST precede remove-generation.sql, which deletes
-- the child's row.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment · Writes: attachment by primary key · Locks: that row
update ${schema}.attachment c
   set delay = a.delay, declared = a.declared, awaited_filters = a.awaited_filters, awaited_types = a.awaited_types,
       settings = a.settings || c.settings
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
 where r.no = ? and c.no = r.attachment
