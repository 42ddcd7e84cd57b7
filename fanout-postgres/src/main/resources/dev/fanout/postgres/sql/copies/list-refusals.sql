-- Lists what a copy would not reproduce, and what could fail or damage the replacement of the rows.
-- Reads: the catalog · Locks: nothing
with declared as (select name, pg_catalog.to_regclass(name) as oid from unnest(:tables::text[]) name),
     live as (select c.oid, c.oid::regclass::text as name, c.relkind from pg_catalog.pg_class c
               where c.oid in (select oid from declared))
select 'the table ' || name || ' does not exist' from declared where oid is null
union all
select name || ' is not on the search_path, so SQL cannot reach its copy' from live where not pg_catalog.pg_table_is_visible(oid)
union all
select name || ' is not a plain table' from live where relkind not in ('r', 'p')
union all
select name || ' is partitioned or takes part in inheritance' from live t
 where relkind = 'p' or exists (select from pg_catalog.pg_inherits i where t.oid in (i.inhrelid, i.inhparent))
union all
select name || ' has the trigger ' || g.tgname || ', which would miss the replay, and fire for every row at the switch'
  from live t join pg_catalog.pg_trigger g on g.tgrelid = t.oid where not g.tgisinternal and g.tgenabled in ('O', 'A')
union all
select name || ' has the rule ' || w.rulename from live t join pg_catalog.pg_rewrite w on w.ev_class = t.oid where relkind = 'r'
union all
select 'row security on ' || name || ' applies to the role ' || current_user || ', so the switch would not see every row'
  from live where pg_catalog.row_security_active(oid)
union all
select 'the foreign key ' || k.conname || ' from ' || k.conrelid::regclass::text || ' to ' || k.confrelid::regclass::text
       || ' has only one end among the tables, so the switch could fail, or change other rows'
  from pg_catalog.pg_constraint k
 where k.contype = 'f' and (k.conrelid in (select oid from live)) <> (k.confrelid in (select oid from live))
union all
select 'the role ' || current_user || ' lacks ' || needed || ' on ' || name
  from live, unnest(array['SELECT', 'INSERT', 'DELETE']) needed where not pg_catalog.has_table_privilege(oid, needed)
union all
select 'the role ' || current_user || ' lacks USAGE on the sequence ' || s.name || ', from which the copy draws its ids'
  from live t join pg_catalog.pg_attribute a on a.attrelid = t.oid and a.attidentity <> '' and not a.attisdropped
 cross join pg_catalog.pg_get_serial_sequence(t.name, a.attname) s (name)
 where not pg_catalog.has_sequence_privilege(s.name, 'USAGE, UPDATE')
union all
select 'the role ' || current_user || ' cannot create the schema of the copies: grant CREATE on the database ' || current_database()
 where not pg_catalog.has_database_privilege(current_database(), 'CREATE')
   -- Row security rules out copies, so the grant would not help.
   and not exists (select from live where pg_catalog.row_security_active(oid))
union all
select 'the publication ' || p.pubname || ' is FOR ALL TABLES, and its subscribers lack the copies'
  from pg_catalog.pg_publication p where p.puballtables
