-- Returns this statement as the server received it.
-- Parameters: 1 any text
select pg_catalog.current_query(), ?::text
