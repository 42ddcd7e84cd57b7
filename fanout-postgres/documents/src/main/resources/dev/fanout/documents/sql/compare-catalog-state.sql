-- Stores the fingerprint and the state from read-catalog-state.sql. Returns whether a migration may have changed the documents.
--
-- ALTER COLUMN TYPE with USING can keep the type, but it renews both the column's version and the files. VACUUM FULL renews only the
-- files, and SET NOT NULL only the version. An entry that is new or gone comes with another fingerprint, or with a changed entry that uses it.
-- Parameters: 1 definition · 2 fingerprint · 3 declaration · 4 state
-- Locks: the caller holds the definition's row
with p (name, fingerprint, declaration, state) as (select ?::text, ?::text, ?::text, ?::jsonb),
stored as (
    update ${schema}.document_definition d
       set fingerprint = p.fingerprint, declared = p.declaration || p.fingerprint, catalog_state = p.state
      from p
     where d.name = p.name
       and (d.fingerprint, d.declared, d.catalog_state) is distinct from (p.fingerprint, p.declaration || p.fingerprint, p.state)
)
select d.fingerprint <> p.fingerprint
       or exists (select from jsonb_each(d.catalog_state) o (name, entry) join jsonb_each(p.state) n (name, entry) using (name)
                   where o.entry -> 'meaning' <> n.entry -> 'meaning'
                      or o.entry -> 'version' <> n.entry -> 'version'
                         and (o.entry -> 'harmless' = n.entry -> 'harmless' or o.entry -> 'files' <> n.entry -> 'files'))
  from ${schema}.document_definition d
  join p on p.name = d.name
