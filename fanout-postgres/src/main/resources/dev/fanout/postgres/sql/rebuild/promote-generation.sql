-- Renames a new generation's attachment to the child's name. MUST follow remove-generation.sql, which deletes the old one, in the same
-- transaction.
-- Parameters: 1 child · 2 rebuild
-- Reads: rebuild, incarnation · Writes: attachment · Locks: that row
update ${schema}.attachment a
   set child = ?, needs_rebuild = a.missed or r.discarded
                                   or exists (select from ${schema}.incarnation i where i.began_at > r.began_at)
  from ${schema}.rebuild r
 where a.no = r.attachment and r.no = ?
