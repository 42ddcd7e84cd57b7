-- Reads whether a child of an including stream gets the documents: 'backfill' until its history has arrived (Inclusions.AWAITING
-- and BACKFILLED), 'excluded' while the inclusion is not in effect, and otherwise 'ready'.
-- Parameters: 1 definition · 2 child · 3 the first child on its path
-- Reads: stream, attachment, rebuild (small) · Locks: none
select case when a.epoch like 'awaiting-%' or (a.epoch like 'backfill-history-%' and exists (
                     select from ${schema}.rebuild b where b.attachment = a.no and b.state <> 'DONE')) then 'backfill'
            when d.no = any (s.included) then 'ready' else 'excluded' end
  from ${schema}.stream d, ${schema}.attachment a, ${schema}.attachment top join ${schema}.stream s on s.no = top.stream
 where d.name = ? and a.child = ? and top.child = ?
