-- Parameters: none
select oid::text from pg_catalog.pg_operator where oprname = '='
