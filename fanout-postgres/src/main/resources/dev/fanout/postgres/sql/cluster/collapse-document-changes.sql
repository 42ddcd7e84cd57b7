-- Replaces one batch of a huge or old backlog of changes with a refresh, and returns whether more may remain.
-- Parameters: none
-- Writes: document_change and document_frontier by their indexes; problem by primary key · Locks: the definition's row, without waiting
select ${schema}.document_collapse_changes()
