-- Reads the gains of an attached child that are not void.
-- Reads: attachment by attachment_child_key · Locks: nothing
select g.id, g.attachment, g.roots, g."entityTypes", g.filters, g.checked
  from ${schema}.attachment a
 cross join lateral pg_catalog.jsonb_to_recordset(${include:open-gains a})
       g (id bigint, attachment integer, roots integer[], "entityTypes" text[], filters text[], checked text[])
 where a.child = :child and a.detached_at is null
