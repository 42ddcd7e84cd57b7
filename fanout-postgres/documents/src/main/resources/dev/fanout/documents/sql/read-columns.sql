-- Returns a table's columns, with the category of each type.
-- Parameters: 1 relation
select a.attname, pg_catalog.format_type(a.atttypid, -1), t.typcategory::text
  from pg_catalog.pg_attribute a
  join pg_catalog.pg_type t on t.oid = a.atttypid
 where a.attrelid = ?::oid and a.attnum > 0 and not a.attisdropped
 order by a.attnum
