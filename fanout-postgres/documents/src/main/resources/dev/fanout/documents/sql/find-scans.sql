-- Returns the tables that a plan reads completely although sequential scans are disabled. An index whose first column is not in
-- the condition counts as no index.
-- Parameters: 1 the output of EXPLAIN (FORMAT JSON)
select distinct coalesce(s.node ->> 'Relation Name',
                         (select t.relname::text from pg_catalog.pg_class x
                            join pg_catalog.pg_index i on i.indexrelid = x.oid
                            join pg_catalog.pg_class t on t.oid = i.indrelid
                           where x.relname = s.node ->> 'Index Name' limit 1))
  from pg_catalog.jsonb_path_query(?::jsonb, 'strict $.** ? (exists (@."Node Type"))') s (node)
 where s.node ->> 'Node Type' = 'Seq Scan'
    or s.node ->> 'Index Name' is not null
       and not exists (select from pg_catalog.pg_class x
                         join pg_catalog.pg_index i on i.indexrelid = x.oid
                         left join pg_catalog.pg_attribute a on a.attrelid = i.indrelid and a.attnum = i.indkey[0]
                        where x.relname = s.node ->> 'Index Name'
                          and (a.attname is null and s.node ->> 'Index Cond' is not null
                               or pg_catalog.strpos(s.node ->> 'Index Cond', '(' || pg_catalog.quote_ident(a.attname) || ' ') > 0
                               or pg_catalog.strpos(s.node ->> 'Index Cond', '(' || pg_catalog.quote_ident(a.attname) || ')') > 0))
 order by 1
