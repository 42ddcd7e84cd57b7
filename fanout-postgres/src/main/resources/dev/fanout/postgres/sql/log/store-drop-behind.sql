-- Stores which of a node's children declare dropBehind. Writes only what differs, and leaves a locked row to the next call.
-- Writes: attachment (small, full scan) · Locks: the changed rows, without waiting
update ${schema}.attachment a
   set drop_behind = not a.drop_behind
 where a.ctid = any (array(select b.ctid from ${schema}.attachment b
                            where b.no = any (:attachments::integer[]) and b.drop_behind <> (b.no = any (:dropping::integer[]))
                              for no key update skip locked))
