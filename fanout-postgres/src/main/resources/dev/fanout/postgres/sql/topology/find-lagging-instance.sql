-- Returns the tenant and the id of one instance of the queue :child that lags behind the cursor or has a blocked entity.
-- MUST follow move-child.sql in its transaction. The owner is not fenced, so an earlier check could miss an instance that falls behind
-- before the copy. One that falls behind later does so within the copied records.
-- Reads: attachment (small); queue_behind by primary key; queue_block by queue_block_place; queue_instance by primary key · Locks: nothing
select i.tenant, i.id
  from ${schema}.queue_instance i
 where i.removed_at is null
   and i.no = any (array(select b.instance from ${schema}.queue_behind b
                          where b.attachment = (select a.no from ${schema}.attachment a where a.child = :child::text and a.detached_at is null)
                         union
                         select k.instance from ${schema}.queue_block k
                          where k.queue = (select q.no from ${schema}.queue q where q.name = :child::text)))
 order by i.no
 limit 1
