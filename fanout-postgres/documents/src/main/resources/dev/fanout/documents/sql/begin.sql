-- Prepares a transaction that loads documents. Must be its first statement.
-- Under READ COMMITTED, a load that follows the lock sees all that earlier holders saw. UTC makes a document the same on every node.
-- The idle timeout frees the definition's lock if this node freezes.
-- The lock timeout is well below deadlock_timeout, so that this transaction yields to a migration.
--
-- With row_security off, a statement fails if any policy applies to it, even one that hides nothing. So the setting stays on in a
-- database that has a policy. The first column is then true, and the caller must run find-filtered-tables before it commits.
-- In such a database, the second column is a digest of the roles that bypass policies, and of the current role's memberships.
-- Parameters: 1 whether policies may filter rows · 2 idle timeout
set transaction isolation level read committed;
select case when ?::boolean then false
            else pg_catalog.set_config('row_security', exists (
                     select from pg_catalog.pg_policy p
                      where p.polpermissive and p.polcmd in ('r', '*')
                 )::text, true)::boolean end,
       (select pg_catalog.md5(pg_catalog.string_agg(
                   concat(r.oid, r.rolsuper, r.rolbypassrls, pg_catalog.pg_has_role(r.oid, 'usage')), ' ' order by r.oid))
          from pg_catalog.pg_roles r
         where exists (select from pg_catalog.pg_policy)
           and (r.rolsuper or r.rolbypassrls or pg_catalog.pg_has_role(r.oid, 'usage'))),
       pg_catalog.pg_backend_pid(),
       pg_catalog.set_config('timezone', 'UTC', true), pg_catalog.set_config('jit', 'off', true),
       pg_catalog.set_config('lock_timeout', '200ms', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true)
