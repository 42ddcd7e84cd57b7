-- Reserves a child's former name with a detached attachment. No release of fanout attaches a declared child that is detached.
-- Parameters: 1 former name · 2 child
-- Reads: attachment by attachment_child_key · Writes: attachment · Locks: the new row
insert into ${schema}.attachment (child, stream, epoch, kind, declared, detached_at)
select ?, a.stream, a.epoch, a.kind, pg_catalog.jsonb_build_object('renamedTo', a.child), pg_catalog.clock_timestamp()
  from ${schema}.attachment a
 where a.child = ?
on conflict do nothing
