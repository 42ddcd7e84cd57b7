-- Marks a child as needing a rebuild after its cursor skipped removed records, and likewise all children downstream of
-- it. Those never receive the records either, and cannot count them, because the records have no position in their
-- streams. Runs in the transaction that counts the loss, so no loss goes unmarked.
-- Parameters: 1 attachment
-- Reads: attachment (all of its few rows), from parent to child · Writes: attachment by primary key, the first time
--   only
-- Locks: those rows by ascending number, before the lease row, like every other statement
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
