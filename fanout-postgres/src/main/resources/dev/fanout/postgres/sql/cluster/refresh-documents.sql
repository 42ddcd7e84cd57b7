-- Requests a refresh of a definition's documents.
-- Parameters: 1 definition · 2 whether the ids apply; otherwise all documents · 3 ids
-- Writes: document_job, and an event that wakes the refresher · Locks: that event's entity
select count(*) from ${schema}.refresh_documents(?::text, case when ?::boolean then ?::text[] end)
