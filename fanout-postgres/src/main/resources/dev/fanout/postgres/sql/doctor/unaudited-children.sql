-- Lists the attached children, and whether each has an external store without an audit.
-- A store is external by the same rule as in has-external-store.sql.
-- Parameters: none
-- Reads: attachment, audit_run, document_definition, stream (all small) · Locks: nothing · Index: none needed
select distinct c.child,
       a.kind not in ('TRANSACTIONAL', 'STREAM', 'QUEUE')
       and not exists (select from ${schema}.audit_status r where r.name = c.child)
       and not exists (select from ${schema}.document_definition d
                        where c.child in (d.name || '.resolver', d.name || '.refresher', d.name || '.from.' || s.name)) as unaudited
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join pg_catalog.split_part(a.child, '@', 1) c (child)
 where a.detached_at is null
 order by c.child
