-- Refuses or withdraws a rebuild request, unless it is already answered.
-- Parameters: 1 reason · 2 id
-- Writes: rebuild_request by primary key · Locks: that row, so it waits for a node that is committing the rebuild
update ${schema}.rebuild_request q
   set answered = true, refusal = ?
 where q.id = ?::uuid and not q.answered
