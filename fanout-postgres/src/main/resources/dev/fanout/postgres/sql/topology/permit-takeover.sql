-- Lets this database take over the external stores of children once.
-- Parameters: 1 child, or empty for all
-- Writes: attachment (small) · Locks: those rows
update ${schema}.attachment a
   set takeover_by = ${schema}.identify_database()
 where ?::text in ('', a.child) and ${include:has-external-store}
   -- A generation uses its child's permission, and would otherwise bring a second one when it replaces the child.
   and pg_catalog.strpos(a.child, '@') = 0
