-- Reads the highest number of an entity that has a gate or is parked for a child; 0 if there is none.
-- Parameters: 1 attachment · 2 attachment
-- Reads: gate and parked_entity, one backward probe of each primary key · Locks: nothing
select greatest((select g.entity_no from ${schema}.gate g where g.attachment = ? order by g.entity_no desc limit 1),
                (select p.entity_no from ${schema}.parked_entity p where p.attachment = ? order by p.entity_no desc limit 1),
                0)
