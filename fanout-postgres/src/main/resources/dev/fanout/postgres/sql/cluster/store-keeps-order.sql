-- Stores which of a node's children declare an order across entities, or are known to join. Writes only what differs, and leaves a locked row to the next call.
-- Writes: attachment (small, full scan) · Locks: the changed rows, without waiting
update ${schema}.attachment a
   set keeps_order = not a.keeps_order
 where a.ctid = any (array(select b.ctid from ${schema}.attachment b
                            where b.no = any (:attachments::integer[]) and b.keeps_order <> (b.no = any (:keeping::integer[]))
                              for no key update skip locked))
