-- Returns those of the :entities whose tenant belongs to a partition, as an array.
-- Reads: entity by primary key · Locks: nothing
-- OFFSET 0 keeps the condition above the grouping, so that each tenant is hashed once.
select array(select pg_catalog.unnest(g.entities)
               from (select t.tenant collate "C" as tenant, pg_catalog.array_agg(t.no) as entities
                       from ${schema}.entity t
                      where t.no = any (:entities::bigint[])
                      group by 1 offset 0) g
              where ${schema}.hash_partition('tenant-1', :partitions::integer, g.tenant, '', '') = :partition)
