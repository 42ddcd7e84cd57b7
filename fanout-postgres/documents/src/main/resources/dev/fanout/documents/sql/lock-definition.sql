-- Locks a definition until the transaction ends, and returns the fingerprint of the previous holder.
-- Parameters: 1 definition
select fingerprint from ${schema}.document_definition where name = ? for update
