-- Returns whether views read the clock, and whether they call a volatile function. The catalogs do not record what a function's
-- body calls, so bodies are searched as text. The operations 0 to 8 of SQLVALUEFUNCTION are CURRENT_DATE to LOCALTIMESTAMP(n).
-- Parameters: 1 views · 2 their text
with recursive tree (nodes) as materialized (
    select r.ev_action::text
      from pg_catalog.pg_rewrite r
      join pg_catalog.pg_class c on c.oid = r.ev_class and c.relkind = 'v'
     where r.ev_class = any (?::oid[]) and r.ev_type = '1'
), called (oid, body) as (
    select m[1]::oid, '' collate "C" from tree t, regexp_matches(t.nodes, ':(?:op)?funcid ([0-9]+)', 'g') m
    union
    select f.oid, lower(f.prosrc || coalesce(pg_catalog.pg_get_function_sqlbody(f.oid), '')) collate "C"
      from called c
      join pg_catalog.pg_proc f
        on f.oid = c.oid or f.proname = any (array(select m[1]::name from regexp_matches(c.body, '([[:alnum:]_]+) *[(]', 'g') m))
     where f.pronamespace <> 'pg_catalog'::regnamespace
), function as (
    select f.* from pg_catalog.pg_proc f where f.oid = any (array(select c.oid from called c))
)
select exists (select from tree t where t.nodes ~ '[{]SQLVALUEFUNCTION :op [0-8] ')
       or exists (select from function f
                   where f.pronamespace = 'pg_catalog'::regnamespace
                     and (f.proname in ('now', 'transaction_timestamp', 'statement_timestamp', 'clock_timestamp', 'timeofday')
                          or f.proname = 'age' and f.pronargs = 1 and f.prorettype = 'interval'::regtype))
       or exists (select from called c
                   where c.body ~ ('[[:<:]]((now|timeofday|(transaction|statement|clock)_timestamp) *[(]|age *[(][^,()]*[)]'
                                   '|(current_date|(current_|local)time(stamp)?)[[:>:]])'))
       or ?::text ~* ('''(now|today|tomorrow|yesterday)''(::text[)]?)?::(date|time)'
                      '|[[:<:]](date|timestamp|timestamptz) +''(now|today|tomorrow|yesterday)'''),
       exists (select from function f where f.provolatile = 'v')
