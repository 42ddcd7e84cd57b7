-- Marks an instance as removed. It receives no more items, and the sweep deletes its pending ones. The row stays until every node
-- has seen the removal. Deletes the rate that an operator has set for it. Returns a row if it was registered.
-- Parameters: 1 queue · 2 tenant · 3 id
-- Writes: queue_instance, rate_limit by primary key · Locks: those rows · Index: queue_instance_id
-- MUST follow lock-queue.sql in the same transaction, so that the change number is allocated under the lock.
with removed as (
    update ${schema}.queue_instance i
       set removed_at = pg_catalog.clock_timestamp(), change = pg_catalog.nextval('${schema}.queue_change')
     where i.queue = ? and i.tenant = ? and i.id = ? and i.removed_at is null
    returning i.queue, i.tenant, i.id
), limits as (
    delete from ${schema}.rate_limit l
     using removed r join ${schema}.queue q on q.no = r.queue
     where l.child = q.name and l.scope = 'INSTANCE' and l.tenant = r.tenant and l.instance = r.id and l.source = 'OPERATOR'
)
select true from removed
