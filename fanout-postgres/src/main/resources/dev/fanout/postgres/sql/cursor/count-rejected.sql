-- Counts a child's parked entities, each kind up to :limit: those that a filter has rejected, without and with a pending request, and
-- those that have failed. Without parked_entity_state, one scan replaces the five ranges, as in retry-parked.sql.
-- Reads: parked_entity by parked_entity_state, a range per state; pg_index · Locks: nothing
with setup as materialized (
    select exists (select from pg_catalog.pg_index i
                    where i.indexrelid = pg_catalog.to_regclass('${schema}.parked_entity_state') and i.indisvalid) as has_index
)
select least(count(*) filter (where c.state = 3), :limit::integer), least(count(*) filter (where c.state = 4), :limit::integer),
       least(count(*) filter (where c.state < 3), :limit::integer)
  from (select s.state
          from pg_catalog.generate_series(0, 4) s (state)
         cross join lateral (select from ${schema}.parked_entity k
                              where k.attachment = :attachment and ${include:parked-state k} = s.state and k.last_tried_at > '-infinity'
                              order by k.scheduled_retries, k.last_tried_at limit :limit::integer) b
         where (select has_index from setup)
         union all
        select ${include:parked-state k} from ${schema}.parked_entity k
         where k.attachment = :attachment and not (select has_index from setup)) c
