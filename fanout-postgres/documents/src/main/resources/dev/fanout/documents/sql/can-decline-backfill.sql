-- Returns false for the role of an append-only process, which attaches no children.
select pg_catalog.has_table_privilege('${schema}.attachment', 'update')
