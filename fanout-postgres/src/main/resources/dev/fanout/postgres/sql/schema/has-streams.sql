-- Returns a row if an application has used the schema.
-- Parameters: none
-- Reads: stream (a handful of rows) · Locks: nothing · Index: none needed
select name from ${schema}.stream limit 1
