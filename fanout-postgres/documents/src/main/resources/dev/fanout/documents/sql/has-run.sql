-- Returns a row if any version of a definition has run before.
-- Parameters: 1 definition
select name from ${schema}.document_definition where name = ?
