-- Reads the gains of attached children that are not void, each child's oldest first.
-- Reads: attachment by attachment_child_key · Locks: nothing
select a.child, g.id, g.attachment, g.roots, g."addsRoots", g."entityTypes", g.filters, g.checked
  from ${schema}.attachment a
 cross join lateral pg_catalog.jsonb_to_recordset(${include:open-gains a})
       g (id bigint, attachment integer, roots integer[], "addsRoots" boolean, "entityTypes" text[], filters text[], checked text[])
 where a.child = any (:children::text[]) and a.detached_at is null
