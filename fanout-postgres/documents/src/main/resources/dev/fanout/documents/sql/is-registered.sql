-- Returns whether this version of a definition has run before.
-- Parameters: 1 definition · 2 fingerprint
select exists (select from ${schema}.document_definition where name = ? and fingerprint = ?)
