-- Reads since when a child gets events, and the last entity that there was then: 0 where it was filled from the history.
-- Parameters: 1 child
-- Reads: attachment · Locks: nothing · Index: attachment_child_key
select (extract(epoch from a.attached_at) * 1000000)::bigint, a.last_entity
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null
