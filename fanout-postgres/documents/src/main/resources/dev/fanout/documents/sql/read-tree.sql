-- Returns the parsed query of a view, or no row for another kind of relation.
-- Parameters: 1 relation
select r.ev_action::text
  from pg_catalog.pg_rewrite r
  join pg_catalog.pg_class c on c.oid = r.ev_class and c.relkind = 'v'
 where r.ev_class = ?::oid and r.ev_type = '1'
