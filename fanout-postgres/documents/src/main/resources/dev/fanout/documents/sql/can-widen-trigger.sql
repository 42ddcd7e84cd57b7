-- Returns whether a running node may replace a table's faulty triggers: they are outdated, or missing because the table was created
-- or renamed after their function. Replacing would enable a disabled trigger.
-- Parameters: 1 fault · 2 schema · 3 table · 4 function
select case ?::text when 'outdated' then true when 'missing' then pg_catalog.age(t.xmin) < pg_catalog.age(f.xmin) else false end
       and not exists (select from pg_catalog.pg_trigger g where g.tgfoid = f.oid and g.tgenabled not in ('O', 'A'))
  from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid
  join pg_catalog.pg_type t on t.oid = c.reltype
  join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.pronargs = 0
 where n.nspname = ? and c.relname = ? and f.proname = ?
