-- Merges the other complete refreshes that wait into one that is about to list its ids. The most binding reason stays.
-- While deletions are held or a changed query is not counted, a refresh that counts MUST NOT merge with a change, which may delete.
-- A held refresh stays until its successor has counted. A change may have corrected its cause, so a new count follows the change.
-- Parameters: 1 job
with target as (
    select t.no, t.definition, t.confirmed, t.requested_at,
           exists (select from ${schema}.document_held_ids(t.definition))
           or exists (select from ${schema}.document_job o where o.definition = t.definition and o.reason = 'definition') as guarded
      from ${schema}.document_job t
     where t.no = ?
), held as (
    select o.reason, o.requested_at
      from ${schema}.document_job o
      join target t on t.definition = o.definition
     where o.state = 'held' and o.keys is null and o.condition is null
), merged as (
    delete from ${schema}.document_job o using target t
     where o.definition = t.definition and o.no <> t.no and o.state = 'waiting' and o.keys is null and o.condition is null
       and (o.confirmed = t.confirmed or not t.guarded)
    returning o.reason, o.force, o.confirmed, o.requested_at
), recount as (
    insert into ${schema}.document_job (definition, reason, requested_at)
    select t.definition, 'request', t.requested_at from target t where t.confirmed and exists (select from held)
), inherited as (
    select reason, requested_at from merged
    union all
    select h.reason, h.requested_at from held h, target t where not t.confirmed
)
update ${schema}.document_job j
   set force = j.force or exists (select from merged m where m.force),
       confirmed = j.confirmed or exists (select from merged m where m.confirmed),
       requested_at = least(j.requested_at, (select min(i.requested_at) from inherited i)),
       reason = (select r.reason from (select i.reason from inherited i union all select j.reason) r
                  order by array_position(array['change', 'backfill', 'definition', 'missed', 'request'], r.reason) limit 1)
  from target t
 where j.no = t.no
