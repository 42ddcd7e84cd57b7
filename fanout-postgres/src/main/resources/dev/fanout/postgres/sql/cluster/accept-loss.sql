-- Accepts that a child's store is incomplete. The next loss sets missed again, which ends the acceptance (read-lag.sql).
-- Skips an attachment that is being rebuilt, because its rebuild depends on missed, and an application's own report of the same name.
-- Parameters: 1 kind · 2 child
-- Reads: rebuild (small), problem by primary key · Writes: attachment by attachment_child_key · Locks: that row
update ${schema}.attachment a
   set loss_accepted_at = pg_catalog.clock_timestamp(), missed = false, store_emptied = false,
       store_id = case when a.store_emptied then coalesce(a.last_store_id, a.store_id) else a.store_id end
  from (values (?::text, ?::text)) n (kind, child)
 where a.child = n.child and a.detached_at is null and a.needs_rebuild
   and not exists (select from ${schema}.rebuild r where r.attachment = a.no and r.ended_at is null)
   and not exists (select from ${schema}.problem p where p.kind = n.kind and p.subject = n.child)
