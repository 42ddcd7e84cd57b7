-- Finds the erased entities that are parked or blocked, or have a held item.
-- Parameters: none
-- Reads: all of parked_entity, queue_block and queue_held; erasure by one probe per entity · Locks: nothing
select h.entity_no
  from (select p.entity_no from ${schema}.parked_entity p
        union select b.entity_no from ${schema}.queue_block b
        union select k.entity_no from ${schema}.queue_held k) h
 cross join lateral (select from ${schema}.erasure r where r.entity_no = h.entity_no limit 1) r
