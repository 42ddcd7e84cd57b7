-- Cancels a requested refresh. Returns 1 if there was one, and otherwise 0.
-- Parameters: 1 refresh
-- Writes: document_job by primary key, and its pages · Locks: those rows; waits for the refresh's current step
select ${schema}.cancel_document_refresh(?::bigint)::integer
