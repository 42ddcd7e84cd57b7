-- Returns whether the monitor has yet to see a migration that this node has analyzed.
-- Parameters: 1 definition · 2 fingerprint · 3 catalog state
select exists (select from ${schema}.document_definition where name = ? and (fingerprint <> ? or catalog_state <> ?::jsonb))
