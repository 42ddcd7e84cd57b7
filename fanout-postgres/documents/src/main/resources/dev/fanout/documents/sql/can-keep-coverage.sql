-- Returns whether another version of a definition runs with healthy triggers, and this role may update its coverage.
-- Parameters: 1 definition · 2 this node's fingerprint
select pg_catalog.has_table_privilege(d.tableoid, 'update')
       and not exists (select from ${schema}.document_problems p where p.definition = d.name and p.kind = 'document_trigger')
  from ${schema}.document_definition d
 where d.name = ? and d.fingerprint <> ?
