-- Returns a row if row security on one of the tables applies to this role.
-- Reads: the catalog · Locks: nothing
select from unnest(:tables::text[]) name where pg_catalog.row_security_active(pg_catalog.to_regclass(name)::oid) limit 1
