-- Returns a row if a queue may have a dead or requeued item, a failing filter, or an instance that has lost records.
-- Parameters: none
-- Reads: one entry of queue_held_dead; all of queue_held_due, so not the backlog; queue_block and queue_behind, once each;
--   queue_instance by queue_instance_lost; log, one primary key probe per partition with a lagging instance · Locks: nothing
-- OFFSET rules out the indexes of live instances, which would read a page for each.
-- MUST be one statement: an item can die or be requeued between two.
select 1
 where exists (select from ${schema}.queue_held h where h.state = 'DEAD')
    or exists (select from ${schema}.queue_held h where h.due_at is not null and h.retryable_attempt is not null)
    or exists (select from ${schema}.queue_block k where k.ctid >= '(0,0)')
    or exists (select from (select i.removed_at from ${schema}.queue_instance i where i.lost > 0 offset 0) i where i.removed_at is null)
    or exists (select from (select k.attachment, k.partition, min(k.position) as position, bool_or(k.state = 'FAILING') as fails
                              from ${schema}.queue_behind k where k.ctid >= '(0,0)' and k.state <> 'CATCHING_UP' group by 1, 2) b
                where b.fails
                   or b.position < (select min(l.position) from ${schema}.log l
                                     where l.stream = (select a.stream from ${schema}.attachment a where a.no = b.attachment)
                                       and l.partition = b.partition))
