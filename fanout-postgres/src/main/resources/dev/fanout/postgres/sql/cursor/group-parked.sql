-- Groups a child's parked entities by cause key, largest group first, each with the cause and time of its longest-parked entity.
-- Parameters: 1 attachment · 2 limit · 3 attachment
-- Reads: parked_entity (those of the child, then one probe of the primary key per group listed)
-- Locks: nothing · For operators, not for frequent calls.
select pg_catalog.to_hex(g.cause_key), b.cause, g.entities, g.oldest[1]
  from (select ${include:cause-key o} as cause_key, count(*) as entities,
               min(array[(date_part('epoch', o.parked_at) * 1000000)::bigint, o.entity_no]) as oldest
          from ${schema}.parked_entity o
         where o.attachment = ?
         group by 1
         order by entities desc, oldest limit ?) g
 cross join lateral (select o.cause from ${schema}.parked_entity o where o.attachment = ? and o.entity_no = g.oldest[2] limit 1) b
 order by g.entities desc, g.oldest
