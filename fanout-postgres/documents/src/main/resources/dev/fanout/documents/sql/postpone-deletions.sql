-- Stores refused deletions as a change that runs after the current count, which may already have passed these ids. close-count.sql
-- ends the wait early. Starts a count if a cancelled refresh held one of the ids. Stores nothing if a held refresh has them all.
-- The jobs are as old as the oldest running one, so that a caller who waits for that one waits for them too.
-- Parameters: 1 definition · 2 ids · 3 whether all ids are held
-- Locks: the caller holds the definition's row
with p (definition, ids, held) as (select ?::text, ?::text[], ?::boolean),
state as (
    select exists (select from ${schema}.document_job j
                    where j.definition = d.name and j.state <> 'held' and not j.confirmed and j.keys is null and j.condition is null)
               as counting,
           exists (select unnest(p.ids) intersect select unnest(d.cancelled_deletions)) as cancelled,
           least(clock_timestamp(), (select min(j.requested_at) from ${schema}.document_job j
                                      where j.definition = d.name and j.state = 'running' and j.confirmed)) as requested_at
      from p
      join ${schema}.document_definition d on d.name = p.definition
)
insert into ${schema}.document_job (definition, reason, keys, confirmed, requested_at, not_before)
select p.definition, 'change', p.ids, true, s.requested_at,
       clock_timestamp() + case when s.counting then interval '5 minutes' else interval '1 second' end
  from p, state s
 where s.counting or not p.held
union all
select p.definition, 'request', null, false, s.requested_at, '-infinity' from p, state s where s.cancelled and not s.counting
