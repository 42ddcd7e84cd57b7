-- Lists the foreign keys among the tables that no index covers completely. For each referenced row that the switch deletes, the server
-- then scans the referencing rows that share the indexed columns, or all of them, although the switch has deleted those too.
-- Reads: the catalog · Locks: the tables with a partial index, ACCESS SHARE
-- Returns the key, the statement that creates its index, and a query that counts those scanned rows among each table's first million.
with live as (select pg_catalog.to_regclass(name) as oid from unnest(:tables::text[]) name),
     foreign_key as (select k.oid, k.conname, k.conrelid, k.confrelid, k.conkey, k.confkey from pg_catalog.pg_constraint k
                      where k.contype = 'f' and k.conrelid in (select oid from live) and k.confrelid in (select oid from live)),
     pair as (select k.oid, c.attnum, p.place, quote_ident(c.attname) as child, quote_ident(r.attname) as parent
                from foreign_key k
               cross join unnest(k.conkey, k.confkey) with ordinality p (child, parent, place)
                join pg_catalog.pg_attribute c on (c.attrelid, c.attnum) = (k.conrelid, p.child)
                join pg_catalog.pg_attribute r on (r.attrelid, r.attnum) = (k.confrelid, p.parent)),
     -- Each usable index's leading columns that belong to the key. A scan of the table has none.
     prefix as (select k.oid, array(select i.indkey[n] from generate_series(0, i.indnkeyatts - 1) n
                                     where not exists (select from generate_series(0, n) earlier where i.indkey[earlier] <> all (k.conkey))) as attnums
                  from foreign_key k
                  join pg_catalog.pg_index i on i.indrelid = k.conrelid and i.indisvalid
                  join pg_catalog.pg_class x on x.oid = i.indexrelid
                  join pg_catalog.pg_am m on m.oid = x.relam and m.amname in ('btree', 'hash')
                 where i.indpred is null
                    or string_to_array(translate(pg_get_expr(i.indpred, i.indrelid), '()', ''), ' AND ')
                       <@ array(select p.child || ' IS NOT NULL' from pair p where p.oid = k.oid)
                 union
                select k.oid, '{}' from foreign_key k)
select k.conname,
       format('create index on %s (%s)', k.conrelid::regclass, (select string_agg(p.child, ', ' order by p.place) from pair p where p.oid = k.oid)),
       'select least(' || string_agg(format(
           '(select coalesce(sum(parent.n * child.n), 0)'
           ' from (select k, count(*) as n from (select row(%s)::text as k from %s limit 1000000) t group by k) parent'
           ' join (select k, count(*) as n from (select row(%s)::text as k from %s limit 1000000) t group by k) child using (k))',
           c.parents, k.confrelid::regclass, c.children, k.conrelid::regclass), ', ') || ')'
  from foreign_key k
  join prefix x on x.oid = k.oid
 cross join lateral (select string_agg(p.parent, ', ' order by p.place), string_agg(p.child, ', ' order by p.place) from pair p
                      where p.oid = k.oid and p.attnum = any (x.attnums)) c (parents, children)
 where not exists (select from prefix better where better.oid = k.oid and better.attnums @> x.attnums and not better.attnums <@ x.attnums)
 group by k.oid, k.conname, k.conrelid
having not bool_or(x.attnums @> k.conkey)
 order by 1
