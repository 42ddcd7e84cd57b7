-- Returns for each numbered parameter of a FROM item whether the server expects an array. Works in the simple query protocol.
prepare ${statement} as select from ${from} d;
select t.typcategory = 'A'
  from pg_catalog.pg_prepared_statements s
 cross join lateral unnest(s.parameter_types) with ordinality p (type, n)
  join pg_catalog.pg_type t on t.oid = p.type
 where s.name = '${statement}'
 order by p.n;
deallocate ${statement}
