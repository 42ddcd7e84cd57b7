-- Returns whether a definition has unresolved changes. Returns no row in SERIALIZABLE, where the read could make a writer fail.
-- Parameters: 1 definition
-- Reads: document_frontier and document_change by their indexes · Locks: nothing
select changes > 0 from ${schema}.document_unresolved(?, 1) where pg_catalog.current_setting('transaction_isolation') <> 'serializable'
