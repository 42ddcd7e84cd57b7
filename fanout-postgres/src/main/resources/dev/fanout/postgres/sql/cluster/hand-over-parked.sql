-- Assigns the parked entities of a sealed partition, except the :busy ones, to their partitions in the next set. Nobody executes their
-- requests until the attachment has passed its barrier, when move-parked.sql also moves their events.
-- MUST check the lease: only the owner knows which entities have a call.
-- Reads: lease, attachment, stream (small); entity by primary key · Writes: parked_entity by a range of the primary key
-- Locks: the lease, shared; the parked entities, skipping locked ones
with idle as materialized (
    select e.attachment, e.entity_no
      from ${schema}.parked_entity e
     where e.attachment = :attachment and e.partition = :partition and e.entity_no <> all (:busy::bigint[])
       and exists (select from ${schema}.lease l where l.resource = :resource and l.token = :token and l.node = :node for share)
       for no key update of e skip locked
)
update ${schema}.parked_entity e
   set partition = (select ${schema}.set_partition(s, a.reading_set + 1, n.tenant, n.type, n.id)
                      from ${schema}.entity n where n.no = e.entity_no)
  from idle i
  join ${schema}.attachment a on a.no = i.attachment and a.reading_set = :set_index
  join ${schema}.stream s on s.no = a.stream
 where e.attachment = i.attachment and e.entity_no = i.entity_no
