-- Returns text that changes when one of the relations or functions is replaced, renamed or altered, or an index is added or dropped.
-- Parameters: 1 relations (names) · 2 functions (oids)
select concat_ws('/',
       (select string_agg(concat_ws(',', r.oid,
                   (select string_agg(w.xmin::text, ' ' order by w.oid) from pg_catalog.pg_rewrite w where w.ev_class = r.oid),
                   (select string_agg(a.xmin::text, ' ' order by a.attnum) from pg_catalog.pg_attribute a where a.attrelid = r.oid),
                   (select string_agg(i.xmin::text, ' ' order by i.indexrelid) from pg_catalog.pg_index i where i.indrelid = r.oid),
                   (select count(*) from pg_catalog.pg_inherits h where r.oid in (h.inhparent, h.inhrelid))), ';' order by r.name)
          from (select n.name, pg_catalog.to_regclass(n.name)::oid as oid from unnest(?::text[]) n (name)) r),
       (select string_agg(f.xmin::text, ';' order by f.oid) from pg_catalog.pg_proc f where f.oid = any (?::oid[])))
