-- Requests a requeue of the entities that a filter other than :except has parked. MUST NOT replace a pending request, which may be a discard.
-- Reads, writes: parked_entity by a range of the primary key · Locks: the rows that change, in the order of park-entities.sql
update ${schema}.parked_entity b
   set wish = 'REQUEUE', wish_up_to = b.version, asks = b.asks + 1, asked_at = pg_catalog.clock_timestamp()
 where b.attachment = :attachment and b.entity_no = any (array(
       select k.entity_no from ${schema}.parked_entity k
        where k.attachment = :attachment and k.rejected_by <> :except and k.event_version is null and k.wish is null
        order by k.entity_no for no key update))
