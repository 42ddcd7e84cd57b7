-- Reads a page of entities with their gates and newest events, in one snapshot.
-- Parameters: 1 root stream · 2 attachment · 3 the attachments of the path · 4 true · 5 the entity number to start after · 6 limit
-- Reads: entity by a range of its primary key; gate, parked_entity and event by one probe per entity · Locks: nothing
with p as (select ?::integer as stream, ?::integer as attachment, ?::integer[] as path, ?::boolean as with_events),
t as (select n.no, n.version as newest_version, n.deleted as entity_deleted, n.tenant, n.type as entity_type, n.id as entity_id
        from ${schema}.entity n where n.no > ? order by n.no limit ?)
${include:audited-entity}
 order by t.no
