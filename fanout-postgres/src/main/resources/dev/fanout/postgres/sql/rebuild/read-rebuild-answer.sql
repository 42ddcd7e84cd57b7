-- Reads the answer to a rebuild request: the refusal, or null if the rebuild was started. Returns no row if there is no answer.
-- Parameters: 1 id
-- Reads: rebuild_request by primary key · Locks: nothing
select q.refusal from ${schema}.rebuild_request q where q.id = ?::uuid and q.answered
