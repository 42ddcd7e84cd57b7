-- Keeps the coverage unbroken when a function is replaced by one that records the same changes.
-- Parameters: 1 old entry · 2 new entry · 3 definition
-- Locks: the definition's row
update ${schema}.document_definition set coverage = array_replace(coverage, ?::text, ?::text) where name = ?
