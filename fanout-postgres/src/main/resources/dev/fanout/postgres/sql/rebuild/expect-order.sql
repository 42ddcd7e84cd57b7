-- Records that a rebuild should replay in append order, as a checkpoint of partition -1, which release 0.8 leaves in place. Its entity
-- number is positive if a reader by entity has already applied an event.
-- Parameters: 1 rebuild
-- Reads: rebuild by primary key; gate, one probe of the primary key · Writes: rebuild_place · Locks: the new row
insert into ${schema}.rebuild_place (rebuild, partition, step, entity_no, version, examined, applied, through)
select r.no, -1, 0,
       coalesce((select g.entity_no from ${schema}.gate g where g.attachment = r.attachment order by g.entity_no limit 1), 0), 0, 0, 0, true
  from ${schema}.rebuild r
 where r.no = ?
on conflict (rebuild, partition, step) do nothing
