-- Reads when a child started receiving events, and the highest entity number at that time (0 if backfilled from history).
-- Parameters: 1 child
-- Reads: attachment · Locks: nothing · Index: attachment_child_key
select (extract(epoch from a.attached_at) * 1000000)::bigint, a.last_entity
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null
