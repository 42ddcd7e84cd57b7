-- Finds the default tenant's entities with some types and ids, unless their last event is an erasure's tombstone.
-- Returns a row for each of these types of which that tenant has any entity, with the ids that were found.
-- Reads: entity by its key, and event by entity and version; one probe per id and type · Locks: nothing
select w.type, coalesce(pg_catalog.array_agg(distinct w.id) filter (where e.no is not null), '{}')
  from unnest(:types::text[], :ids::text[]) w (type, id)
  left join lateral (select k.no from ${schema}.entity k
                      where k.tenant = 'default' and k.type = w.type and k.id = w.id
                        and not (k.deleted and exists (select from ${schema}.event v
                                                        where v.entity_no = k.no and v.version = k.version
                                                          and v.headers ->> 'fanout-erased' = 'true' offset 0))
                      limit 1) e on true
 group by w.type
having (select true from ${schema}.entity k where k.tenant = 'default' and k.type = w.type order by k.id limit 1)
