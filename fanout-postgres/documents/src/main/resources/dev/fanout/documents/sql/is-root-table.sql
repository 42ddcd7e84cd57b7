-- Returns a row if some columns are a unique key of a table, and no policy hides its rows.
-- Parameters: 1 relation · 2 columns
select i.indexrelid
  from pg_catalog.pg_index i
 where i.indrelid = ?::oid and i.indisunique and i.indpred is null and i.indexprs is null
   and not pg_catalog.row_security_active(i.indrelid)
   and array(select a.attname::text from pg_catalog.pg_attribute a where a.attrelid = i.indrelid and a.attnum = any (i.indkey))
       <@ ?::text[]
