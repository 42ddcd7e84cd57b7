-- Lists a definition's watched tables and their lookups.
-- Parameters: 1 definition
-- Reads: the view document_watches · Locks: nothing
select w.table_name, w.key_columns, w.columns, w.lookup, w.derived, w.missing_indexes
  from ${schema}.document_watches w
 where w.definition = ?
 order by w.table_name collate "C", w.lookup collate "C" nulls first, w.key_columns
