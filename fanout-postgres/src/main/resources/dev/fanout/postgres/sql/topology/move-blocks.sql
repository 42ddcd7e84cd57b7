-- Moves the blocked entities of a queue to their partitions in the set that the queue reads. Their undecided events get positions as in
-- move-parked.sql. Does nothing for another kind of child, or if the stream was never repartitioned.
-- Parameters: 1 child
-- Reads: attachment, stream, queue; entity by primary key · Writes: queue_block by queue_block_place; queue_undecided by a range of the
--   primary key per entity · Locks: the queue's row, as unpark-blocks.sql does, then those rows
-- MUST run after the child's tokens are raised.
with target as materialized (
    select q.no as queue, s as stream, a.reading_set
      from ${schema}.attachment a
      join ${schema}.stream s on s.no = a.stream
      join ${schema}.queue q on q.name = a.child
     where a.child = ? and a.kind = 'QUEUE' and s.sealed_sets <> '{}'
       for no key update of q
), moved as (
    update ${schema}.queue_block b
       set partition = (select ${schema}.set_partition(t.stream, t.reading_set, n.tenant, n.type, n.id)
                          from ${schema}.entity n where n.no = b.entity_no)
      from target t
     where b.queue = t.queue
       and (b.partition < ${schema}.set_start(t.stream, t.reading_set) or b.partition >= ${schema}.set_start(t.stream, t.reading_set + 1))
    returning b.instance, b.entity_no
)
update ${schema}.queue_undecided u
   set position = u.version - 4611686018427387904
  from moved n
 cross join lateral (select k.ctid from ${schema}.queue_undecided k
                      where k.instance = n.instance and k.entity_no = n.entity_no offset 0) o
 where u.ctid = o.ctid
