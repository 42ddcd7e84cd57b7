-- Renames the attachments of a child and its generations, and points its former names to the new one.
-- Parameters: 1 child · 2 new name
-- Writes: attachment (small, full scan) · Locks: those rows
with names (former, renamed) as (
    values (?::text, ?::text)
), reservations as (
    update ${schema}.attachment a
       set declared = a.declared || pg_catalog.jsonb_build_object('renamedTo', n.renamed)
      from names n
     where a.declared ->> 'renamedTo' = n.former
)
update ${schema}.attachment a
   set child = n.renamed || pg_catalog.substr(a.child, pg_catalog.length(n.former) + 1)
  from names n
 where pg_catalog.split_part(a.child, '@', 1) = n.former
