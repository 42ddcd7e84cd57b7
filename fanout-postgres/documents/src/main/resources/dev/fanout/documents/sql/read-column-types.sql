-- Returns the position, type and type category of each column of a query that returns no row.
-- Parameters: those of the query
select u.n, format_type(t.oid, -1), t.typcategory::text
  from (select) one
  left join (${query}) d (${aliases}) on true
 cross join unnest(array[${types}]) with ordinality u (type, n)
  join pg_catalog.pg_type t on t.oid = u.type
 order by u.n
