-- Returns a table's valid indexes: whether each is unique, whether a lookup can use it, its method, and its keys as column
-- numbers and as SQL. A lookup omits the query's filters, so it can use a partial index only if that merely leaves out nulls.
-- Parameters: 1 table
select i.indisunique,
       i.indpred is null or pg_catalog.pg_get_expr(i.indpred, i.indrelid, true)
                                = pg_catalog.pg_get_indexdef(i.indexrelid, 1, true) || ' IS NOT NULL',
       m.amname,
       array(select i.indkey[n - 1]::int from pg_catalog.generate_series(1, i.indnkeyatts) n),
       array(select pg_catalog.pg_get_indexdef(i.indexrelid, n, true) from pg_catalog.generate_series(1, i.indnkeyatts) n) as keys
  from pg_catalog.pg_index i
  join pg_catalog.pg_class c on c.oid = i.indexrelid
  join pg_catalog.pg_am m on m.oid = c.relam
 where i.indrelid = ?::oid and i.indisvalid
 order by i.indisprimary desc, i.indnkeyatts, keys
