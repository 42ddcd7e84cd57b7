-- Waits for the lock of an entity or of a timer, and fails with 57014 after the timeout. A lock_timeout would restart with each holder.
-- MUST take the transaction's first row lock: a waiter that holds none cannot cause a deadlock.
-- Parameters: 1 timeout, with its unit · 2 lock the entity? · 3 tenant · 4 entity type · 5 entity id · 6 tenant · 7 key
-- Reads: entity by its unique key, or timer by primary key · Locks: that row
select pg_catalog.set_config('statement_timeout', ?, true), pg_catalog.set_config('lock_timeout', '0', true);
select case when ?::boolean
            then (select true from ${schema}.entity k where k.tenant = ? and k.type = ? and k.id = ? for no key update)
            else (select true from ${schema}.timer t where t.tenant = ? and t.key = ? for update) end;
select pg_catalog.set_config('statement_timeout', '0', true)
