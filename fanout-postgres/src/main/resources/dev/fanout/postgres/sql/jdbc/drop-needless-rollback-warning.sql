-- Deletes the warning that require-version.sql has just written, unless a child was attached before the feature's migration.
-- A new installation has no earlier release to roll back to.
-- installed_on has no time zone. The install script may run in another one, and is recognized by its single transaction.
-- Parameters: none
-- Reads: attachment, flyway_schema_history (small) · Writes: problem (small) · Locks: only this transaction's own row
delete from ${schema}.problem p
 where p.kind = 'rollback_limited' and p.xmin = pg_catalog.pg_current_xact_id_if_assigned()::xid
   and not exists (select from ${schema}.flyway_schema_history h
                    where h.version = p.subject
                      and h.installed_on <> (select i.installed_on from ${schema}.flyway_schema_history i where i.version = '1')
                      and exists (select from ${schema}.attachment a where a.attached_at < h.installed_on))
