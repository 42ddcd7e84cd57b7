-- Finds those of some entities that have no parked event left. Pruned events do not count, as in read-parked-events.sql.
-- Reads: parked_event, a range of the primary key per entity; event by (entity_no, version), up to the first match · Locks: nothing
select n.entity_no
  from unnest(:entities::bigint[]) n (entity_no)
 where not exists (select from ${schema}.parked_event p
                    where p.attachment = :attachment and p.entity_no = n.entity_no
                      and exists (select from ${schema}.event v where v.entity_no = p.entity_no and v.version = p.version offset 0)
                   offset 0)
