-- Describes tables. The digest covers whatever decides which rows a table accepts, so a new plain index does not change it.
-- Reads: the catalog · Locks: the tables, ACCESS SHARE
-- Returns the qualified name, the bare name, the columns that an insert can set, the digest, and the condition that the rows `live` and
-- `copy` have the same primary key. Then whether the table has a primary key whose values the database does not generate.
select format('%I.%I', n.nspname, c.relname), quote_ident(c.relname),
       (select string_agg(quote_ident(a.attname), ', ' order by a.attnum) from pg_catalog.pg_attribute a
         where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attgenerated = ''),
       encode(sha256(convert_to(concat_ws(';',
           (select string_agg(concat_ws(' ', a.attname, format_type(a.atttypid, a.atttypmod), a.attcollation::regcollation, a.attnotnull,
                                        a.attidentity, a.attgenerated, pg_get_expr(d.adbin, d.adrelid)), ',' order by a.attnum)
              from pg_catalog.pg_attribute a left join pg_catalog.pg_attrdef d on (d.adrelid, d.adnum) = (a.attrelid, a.attnum)
             where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped),
           (select string_agg(pg_get_constraintdef(k.oid), ',' order by k.conname) from pg_catalog.pg_constraint k where k.conrelid = c.oid),
           (select string_agg(pg_get_indexdef(i.indexrelid), ',' order by pg_get_indexdef(i.indexrelid)) from pg_catalog.pg_index i
             where i.indrelid = c.oid and i.indisunique)), 'UTF8')), 'hex'),
       coalesce((select string_agg(format('copy.%1$I = live.%1$I', a.attname), ' and ')
                   from pg_catalog.pg_constraint k join pg_catalog.pg_attribute a on a.attrelid = c.oid and a.attnum = any (k.conkey)
                  where k.conrelid = c.oid and k.contype = 'p'), 'false'),
       coalesce((select bool_and(a.attidentity = '' and coalesce(pg_get_expr(d.adbin, d.adrelid), '') !~ '^(nextval|.*uuid\w*)\(')
                   from pg_catalog.pg_constraint k join pg_catalog.pg_attribute a on a.attrelid = c.oid and a.attnum = any (k.conkey)
                   left join pg_catalog.pg_attrdef d on (d.adrelid, d.adnum) = (a.attrelid, a.attnum)
                  where k.conrelid = c.oid and k.contype = 'p'), false)
  from unnest(:tables::text[]) with ordinality t (name, place)
  join pg_catalog.pg_class c on c.oid = pg_catalog.to_regclass(t.name)
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 order by t.place
