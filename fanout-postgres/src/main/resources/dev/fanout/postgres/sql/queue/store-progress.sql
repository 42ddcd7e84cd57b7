-- Stores the progress of items, unless a later attempt has begun. MUST follow hold-items.sql in its transaction.
-- Reads, writes: queue_held by primary key · Locks: those rows
update ${schema}.queue_held h
   set progress_done = n.done, progress_total = n.total
  from unnest(:instances::bigint[], :items::bigint[], :attempts::integer[], :done::bigint[], :totals::bigint[])
       n (instance, no, attempt, done, total)
 where h.instance = n.instance and h.no = n.no and h.attempts = n.attempt
   and (h.progress_done, h.progress_total) is distinct from (n.done, n.total)
