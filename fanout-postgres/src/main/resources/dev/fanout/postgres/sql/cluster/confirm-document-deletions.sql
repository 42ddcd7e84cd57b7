-- Lets a definition's held refreshes delete, and returns the number of their deletions.
-- Parameters: 1 definition
-- Writes: document_job, and an event that wakes the refresher · Locks: the held jobs, and that event's entity
select ${schema}.confirm_document_deletions(?::text)
