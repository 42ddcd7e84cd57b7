-- Lists the problems of all documents, errors first.
-- Parameters: none
-- Reads: the view document_problems, and through it the catalogs · Locks: nothing · Index: none needed
select kind, definition as subject, severity, cause, remedy from ${schema}.document_problems order by severity, definition, kind
