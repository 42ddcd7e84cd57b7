-- Moves an attachment's parked entities and their events to their partitions in the set that it reads. A position would name another
-- record there, so it becomes version - 2^62 (Repartitioning.MOVED), which is negative and keeps the version order. Events that a rebuild
-- parked keep their positions, from 2^62 on.
-- Parameters: 1 attachment
-- Reads: attachment, stream; entity by primary key · Writes: parked_entity and parked_event by ranges of their primary keys
-- Locks: those rows. MUST follow lock-barrier.sql.
with moved as (
    update ${schema}.parked_entity e
       set partition = (select ${schema}.set_partition(s, a.reading_set, n.tenant, n.type, n.id)
                          from ${schema}.entity n where n.no = e.entity_no)
      from ${schema}.attachment a
      join ${schema}.stream s on s.no = a.stream
     where a.no = ? and e.attachment = a.no
    returning e.attachment, e.entity_no, e.partition
)
update ${schema}.parked_event p
   set partition = n.partition,
       position = case when p.position >= 4611686018427387904 then p.position else p.version - 4611686018427387904 end
  from moved n
 cross join lateral (select k.ctid from ${schema}.parked_event k
                      where k.attachment = n.attachment and k.entity_no = n.entity_no offset 0) o
 where p.ctid = o.ctid
