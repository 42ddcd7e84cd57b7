-- Ends the report of a skipped timer, in the caller's transaction.
-- Parameters: 1 subject · 2 whether that also ends the report of the unlisted timers
-- Writes: problem (small) · Locks: those rows, without waiting
delete from ${schema}.problem d
 where d.kind = 'timer_skipped' and d.subject = any (array(
       select p.subject
         from ${schema}.problem own
         join ${schema}.problem p on p.kind = own.kind
        where own.kind = 'timer_skipped' and own.subject = ? and (p.subject = own.subject or (?::boolean and p.subject = 'timers'))
          for update of p skip locked))
