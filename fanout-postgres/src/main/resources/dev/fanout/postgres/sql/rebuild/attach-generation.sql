-- Creates the attachment that backfills a new generation of a child's store. Generation numbers are never reused.
-- Parameters: 1 epoch · 2 child
-- Reads: attachment, rebuild · Writes: attachment · Locks: the new row · Index: attachment_child_key
-- Returns the attachment number and the generation.
insert into ${schema}.attachment (child, stream, target, epoch, kind, delay, declared, generation, reading_set, awaited_filters, awaited_types)
select a.child || '@' || g.next, a.stream, a.target, ?, a.kind, a.delay, a.declared, g.next, a.reading_set, a.awaited_filters,
       a.awaited_types
  from ${schema}.attachment a
 cross join lateral (select 1 + greatest(a.generation, (select r.copies from ${schema}.rebuild r where r.child = a.child)) as next) g
 where a.child = ? and a.detached_at is null
returning no, generation
