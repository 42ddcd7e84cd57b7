-- Replaces the lookups that the command line and the console show. Writes nothing if they are the same.
-- Parameters: 1 definition · 2 fingerprint · 3 schemas · 4 tables · 5 keys · 6 columns · 7 lookups, empty for none
--   · 8 whether each is derived · 9 missing indexes. The elements of 5, 6 and 9 are array literals.
-- Locks: the caller holds the definition's row
with p (definition, fingerprint) as (select ?::text, ?::text),
wanted as (
    select p.definition, w.no::integer, p.fingerprint, pg_catalog.format('%I.%I', w.schema_name, w.table_name),
           w.key_columns::text[], w.columns::text[], nullif(w.lookup, ''), w.derived, w.indexes::text[]
      from p, unnest(?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::boolean[], ?::text[])
              with ordinality w (schema_name, table_name, key_columns, columns, lookup, derived, indexes, no)
), removed as (
    delete from ${schema}.document_watch s using p where s.definition = p.definition and s.no > (select count(*) from wanted)
)
insert into ${schema}.document_watch (definition, no, fingerprint, table_name, key_columns, columns, lookup, derived, missing_indexes)
select * from wanted
except
select definition, no, fingerprint, table_name, key_columns, columns, lookup, derived, missing_indexes from ${schema}.document_watch
on conflict (definition, no) do update
   set fingerprint = excluded.fingerprint, table_name = excluded.table_name, key_columns = excluded.key_columns,
       columns = excluded.columns, lookup = excluded.lookup, derived = excluded.derived, missing_indexes = excluded.missing_indexes
