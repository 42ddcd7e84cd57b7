-- Removes a node, releases its leases, and notifies the other nodes. Each lease that it still owned counts a death (Leases.crashes).
-- Parameters: 1 node, 2 node, 3 channel
-- Writes: node by primary key, lease (small) · Locks: those rows. Leases that are locked just now are left as they are: a stalled
-- transaction must not hold up a removal, and a lease whose node is gone counts as free.
-- The commit does not wait for a synchronous standby, whose absence must not cost a node its leases or delay a handover.
with deleted as (
    delete from ${schema}.node where id = ? returning id
), owned as (
    select l.resource from ${schema}.lease l where l.node = ? for update skip locked
), freed as (
    update ${schema}.lease l
       set node = null, calling = null, deaths = l.deaths + case when l.ended then 0 else 1 end,
           crashed_in = case when not l.ended and l.calling is not null then l.crashed_in || l.calling else l.crashed_in end
      from owned o where l.resource = o.resource returning l.resource
)
select pg_catalog.pg_notify(?, ''), pg_catalog.set_config('synchronous_commit', 'local', true)
  from (select count(*) from deleted) g cross join (select count(*) from freed) f
