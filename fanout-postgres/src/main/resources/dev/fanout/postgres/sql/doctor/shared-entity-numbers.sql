-- Lists the first 20 numbers that several entities share, each with a statement that gives the newer entity a number of its own.
-- The newer entity wrote every version up to its current one, so those events are its own. No column says which entity is newer.
-- Parameters: none
-- Reads: the whole primary key of entity · Locks: nothing
select (select pg_catalog.string_agg(pg_catalog.format('%s %s of tenant %s', pg_catalog.to_json(e.type), pg_catalog.to_json(e.id),
                                                       pg_catalog.to_json(e.tenant)), ' and ' order by e.tenant)
          from ${schema}.entity e where e.no = s.no) as entities,
       pg_catalog.format('with e as (update ${schema}.entity set no = default where no = %1$s and tenant = ''<tenant>'' returning *)%2$s'
                         || ' update ${schema}.event t set entity_no = e.no from e where t.entity_no = %1$s and t.version <= e.version;',
           s.no,
           (select pg_catalog.string_agg(pg_catalog.format(
                       ', %1$s as (update ${schema}.%1$s t set entity_no = e.no from e where t.entity_no = %2$s and t.tenant = e.tenant)',
                       t.name, s.no), '')
              from pg_catalog.unnest(array['tenant_log', 'queue_item', 'queue_held', 'queue_delivered']) t (name))) as remedy
  from (select n.no from ${schema}.entity n group by n.no having pg_catalog.count(*) > 1 order by n.no limit 20) s
