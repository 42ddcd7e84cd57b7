-- Marks a child whose cursor passed over records that were gone, and all below the stream that it publishes to: they never get them
-- either, and can't be counted there, since the records have no place in a stream that they never reached. In the transaction that counts
-- them, so that no loss goes unmarked.
-- Parameters: 1 attachment
-- Reads: attachment (all of its few rows), from parent to child · Writes: attachment by primary key, the first time only
-- Locks: those rows by ascending number, before the lease's as everybody does
with recursive below (no, target) as (
    select a.no, a.target from ${schema}.attachment a where a.no = ?
    union
    select a.no, a.target
      from below b
      join ${schema}.attachment a on a.stream = b.target and a.detached_at is null
)
update ${schema}.attachment a
   set needs_rebuild = true, missed = true
 where a.no = any (array(
       select d.no from ${schema}.attachment d
        where d.no in (select b.no from below b) and not (d.needs_rebuild and d.missed)
        order by d.no
          for no key update))
