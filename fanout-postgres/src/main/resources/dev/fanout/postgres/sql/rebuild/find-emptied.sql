-- Finds the child whose store was emptied when others may have filled it. Not where a rebuild in place is yet to empty it once more or was called
-- off, nor where whoever emptied it still owns the rebuild, so that nobody else can have taken it further. MUST follow lock-child.sql.
-- Parameters: 1 child · 2 the copy that was emptied · 3 the rebuild that it was emptied for · 4 resource, 5 node, 6 token of its lease
-- Reads: attachment, rebuild; lease by primary key · Locks: nothing · Index: attachment_child_key, rebuild_child_key
-- Returns the number of its attachment.
select a.no
  from ${schema}.attachment a
 where a.child = ? and a.generation = ? and a.detached_at is null
   and not exists (select from ${schema}.rebuild r
                    where r.child = a.child and r.attachment = a.no and r.form = 'IN_PLACE'
                      and (r.state in ('EMPTYING', 'CANCELLED')
                           or r.no = ? and exists (select from ${schema}.lease l
                                                    where l.resource = ? and l.node = ? and l.token = ?)))
