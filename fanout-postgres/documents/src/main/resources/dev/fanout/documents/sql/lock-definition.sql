-- Locks a definition until the transaction ends. Returns the previous holder's fingerprint, and whether it had the same declaration.
-- Suspends the lock timeout meanwhile, because a caller that gave up its place could starve behind the pages of a refresh.
-- Parameters: 1 declaration · 2 definition
with previous as materialized (select pg_catalog.current_setting('lock_timeout') as timeout),
locked as materialized (
    select d.fingerprint, d.declared = ? || d.fingerprint as same_declaration
      from ${schema}.document_definition d
     where d.name = ? and (select pg_catalog.set_config('lock_timeout', '0', true) from previous) is not null
       for update
)
select (select fingerprint from locked), (select same_declaration from locked), pg_catalog.set_config('lock_timeout', p.timeout, true)
  from previous p, (select count(*) from locked) l (found)
 where l.found >= 0
