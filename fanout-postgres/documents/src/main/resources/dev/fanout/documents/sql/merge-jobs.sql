-- Merges the other complete refreshes that wait or are held into one that is about to list its ids. The most binding reason stays.
-- Parameters: 1 definition · 2 job · 3 job
with merged as (
    delete from ${schema}.document_job
     where definition = ? and no <> ? and state <> 'running' and keys is null and condition is null
    returning reason, force and state = 'waiting' as force, confirmed, requested_at)
update ${schema}.document_job j
   set force = j.force or exists (select from merged m where m.force),
       confirmed = j.confirmed or exists (select from merged m where m.confirmed),
       requested_at = least(j.requested_at, (select min(m.requested_at) from merged m)),
       reason = (select r.reason from (select m.reason from merged m union all select j.reason) r
                  order by array_position(array['change', 'backfill', 'definition', 'missed', 'request'], r.reason) limit 1)
 where j.no = ?
