-- Ends every ownership, under higher tokens, as raise-tokens.sql does. Who remembers something of before commits nothing from then on.
-- A restore also rolls tokens back, so a worker may hold a higher one than is stored. Where the new incarnation has skipped numbers, the
-- tokens skip to a range of its own. MUST follow begin-incarnation.sql.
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
