-- Raises every fencing token, as raise-tokens.sql does for one child, so that workers with stale state cannot commit. A restore
-- also rolls tokens back, so a worker may hold a higher token than is stored. If the new incarnation skipped numbers, the tokens
-- therefore jump to that incarnation's own range. MUST follow begin-incarnation.sql.
-- Parameters: none
-- Reads: incarnation (small) · Writes: lease (small) · Locks: those rows by ascending resource, bytewise (as advance-many.sql does); waits for fences
with owned as (
    select l.resource from ${schema}.lease l order by l.resource collate "C" for no key update
)
update ${schema}.lease l
   set token = greatest(l.token + 1, (select case when max(i.no) >= count(*) then max(i.no)::bigint << 32 end from ${schema}.incarnation i)),
       ended = true
  from owned o
 where l.resource = o.resource
