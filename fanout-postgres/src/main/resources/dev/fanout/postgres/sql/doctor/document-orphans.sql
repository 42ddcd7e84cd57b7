-- Lists the documents whose triggers record changes that no child resolves.
-- Parameters: none
-- Reads: the view document_orphans · Locks: nothing · Index: document_change_order
select kind, definition as subject, severity, cause, remedy from ${schema}.document_orphans order by definition
