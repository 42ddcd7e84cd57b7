-- Returns whether an attachment has a gate or a parked entity.
-- Reads: gate and parked_entity, one probe of each primary key · Locks: nothing
select (select g.entity_no from ${schema}.gate g where g.attachment = :attachment order by g.entity_no limit 1) is not null
    or exists (select from ${schema}.parked_entity p where p.attachment = :attachment)
